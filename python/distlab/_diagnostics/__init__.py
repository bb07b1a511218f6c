"""The warnings of runs and sweeps: about settings, presets, and what the runs have shown."""
