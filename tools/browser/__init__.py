"""Builds distlab for Pyodide, the Python of notebooks in the browser."""
