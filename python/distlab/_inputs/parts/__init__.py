"""The parts of a model that a call can name: cells, components, designs and policies."""
