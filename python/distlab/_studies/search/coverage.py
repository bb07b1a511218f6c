"""What a search of schedules tried and what it left out: the part of the verdict that limits its claim."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from distlab._base.checks import warn
from distlab._base.notices import Notice


def listed(settings: Mapping[str, str]) -> str:
    """Settings as a phrase: "timeouts 2, crashes 1"."""
    return ", ".join(f"{name} {text}" for name, text in settings.items())


@dataclass(frozen=True)
class Coverage:
    """What a search tried and what it left out.

    Attributes
    ----------
    tried : mapping
        The entries of the scope that applied, defaults included, as text.
    requests : str
        Which requests the clients make, in whole sentences.
    ignored : mapping
        The settings that the user gave and that had no effect, each with the reason as a phrase.
    caveats : sequence of str
        What else was left out, in whole sentences.
    presets : mapping
        The parameters that the search itself has set to make the target small, as text.
    untried : str
        A sentence on what was never tried because the user left the scope at its default.
    """

    tried: Mapping[str, str] = field(default_factory=dict)
    requests: str = ""
    ignored: Mapping[str, str] = field(default_factory=dict)
    caveats: Sequence[str] = ()
    presets: Mapping[str, str] = field(default_factory=dict)
    untried: str = ""

    def __setstate__(self, state: dict[str, object]) -> None:
        vars(self).update({"presets": {}} | state)  # a stored pickle can lack them

    def sentences(self, with_scope: bool = True) -> list[str]:
        """Return the sentences that follow the answer in a verdict, optionally with the scope and the
        requests.
        """
        scope = f"Scope: {listed(self.tried)}." if self.tried else ""
        presets = f"Made small with {listed(self.presets)}." if self.presets else ""
        candidates = [self.untried, scope, presets, self.requests] if with_scope else []
        candidates += [*self.caveats, f"Ignored: {self._ignored()}." if self.ignored else ""]
        return [sentence for sentence in candidates if sentence]

    def warn(self) -> None:
        """Issue one warning that names every ignored setting, if there is any."""
        if self.ignored:
            warn(Notice("unused", f"search_schedules ignores {self._ignored()}", tuple(self.ignored)))

    def _ignored(self) -> str:
        """Format the ignored settings, grouped by their reason."""
        names: dict[str, list[str]] = {}
        for name, reason in self.ignored.items():
            names.setdefault(reason, []).append(name)
        return "; ".join(f"{', '.join(group)} ({reason})" for reason, group in names.items())
