"""The region in which goals fail, as a few bounds on the settings of a sweep."""
