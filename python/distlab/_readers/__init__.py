"""Readers of the text files that people bring: tables, their headers and their numbers."""
