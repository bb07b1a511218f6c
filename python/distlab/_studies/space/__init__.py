"""What studies of many settings share: the settings that vary, their runs, and goals for the results."""
