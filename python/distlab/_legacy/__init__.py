"""What is only kept for old programs and pickles. Only the forwarding in `distlab/__init__.py` imports it."""
