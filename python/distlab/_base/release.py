"""The stamp on lines, schedules and links, which says from whose defaults they differ."""

from distlab import _core

# A version in development, such as "1.2.0.dev0", has the defaults of the release that it will become.
RELEASE = ".".join(_core.VERSION.split(".")[:3])
STAMP = "made-by"  # no parameter can have this name, because it is not an identifier
