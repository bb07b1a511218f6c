"""Miss ratios of eviction policies on the same requests."""
