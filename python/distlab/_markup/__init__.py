"""Writing HTML: escaped text, tables, whole pages and their look. It knows no result."""
