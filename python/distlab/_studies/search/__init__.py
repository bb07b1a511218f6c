"""The search for a schedule that violates an invariant, in a model or in a cluster of nodes."""
