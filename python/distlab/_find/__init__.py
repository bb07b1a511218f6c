"""The search through models, parameters, metrics, presets, lessons and the glossary."""
