"""The stage: a moving picture of a run. The core records, a design says how it looks, and player/ draws."""
