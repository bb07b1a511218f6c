"""Interactive exploration: a widget for each parameter, and curves whose sliders simulate."""
