"""What-if for Kafka settings: read from files, run through standard failures, with advice."""

from distlab._base.late import moved

__getattr__ = moved(__name__)  # stored pickles refer to this package as a single module
