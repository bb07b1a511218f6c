"""The formats of earlier releases. Each is turned into today's at the moment of reading."""
