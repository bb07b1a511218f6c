"""Short runs that combine many settings of a model, and the record that holds their results in place."""
