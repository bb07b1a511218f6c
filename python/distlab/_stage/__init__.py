"""The stage: a run as a moving picture. The core records it, a design says how it looks, and player/ draws it."""
