"""The errors about the names in a call, with the corrected call where it is certain."""
