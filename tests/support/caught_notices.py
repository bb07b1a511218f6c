"""The notices of warnings that a test has caught."""

from distlab._base.checks import DistlabWarning
from distlab._base.notices import Notice


def notices_of(warning: Warning | str) -> tuple[Notice, ...]:
    """The records of a warning that was caught; that of another library has only its text."""
    own = warning.notices if isinstance(warning, DistlabWarning) else ()
    return own or (Notice("other", str(warning)),)
