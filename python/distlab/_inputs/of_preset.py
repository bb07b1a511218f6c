"""Track which presets a call's parameters come from, so that its runs can warn of what the presets omit."""

from __future__ import annotations

import sys
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache
from typing import TYPE_CHECKING, Any, NamedTuple

from distlab._base.descriptors import describe

if TYPE_CHECKING:
    from distlab._real.product import Product

PRODUCTS = "distlab._real.products"
_unpacked_by_study: ContextVar[Collection[str]] = ContextVar("unpacked_by_study", default=())


class OfPreset(NamedTuple):
    """A preset in a call.

    `settings` is None if the preset was unpacked with **. At most one of the other members says where the
    preset is used: `service` is the row of a component, `subject` the setup that a campaign tests, and
    `design` the text of a design on a test bed.
    """

    name: str
    settings: Mapping[str, Any] | None
    service: str = ""
    subject: str = ""
    design: str = ""

    @property
    def product(self) -> Product:
        from distlab._real.products import PRODUCTS

        return PRODUCTS[self.name]

    def constants(self) -> dict[str, str]:
        """Return the preset's choice parameters that none of its settings affects.

        Return {} if the preset was not unpacked with **.
        """
        return _constants(self.name) if self.settings is None else {}


class PresetUse(NamedTuple):
    """The preset of a product from which a call's own model has its parameters. Results store it as JSON."""

    name: str
    untouched: list[str]  # the parameters that the user has left alone, in alphabetical order
    counts: dict[str, int]  # the product's settings that are whole numbers


class Brought(str):
    """A parameter name that remembers the preset it came from, even when a study passes the parameters on."""

    __slots__ = ("origin",)
    origin: OfPreset


class SetupText(str):
    """Setup text that records its presets."""

    presets: tuple[OfPreset, ...] = ()
    defaults: str = ""  # only in a pickle of 0.5.0 or earlier, whose text left out all defaults


def with_presets(text: str, presets: Iterable[OfPreset]) -> str:
    """Return the setup as a `SetupText` with these presets, or unchanged if there are none."""
    annotated = SetupText(text)
    annotated.presets = tuple(presets)
    return annotated if annotated.presets else text


def defaults_of(text: object) -> str:
    """Return the changes that an old pickled setup holds beside its text, such as "nodes=5"."""
    return text.defaults if isinstance(text, SetupText) else ""


def of_setup(text: object) -> tuple[OfPreset, ...]:
    """Return the presets from which a setup was made."""
    return text.presets if isinstance(text, SetupText) else ()


def _of_subjects(subject: Any) -> list[OfPreset]:
    """Return the presets behind `subject`, the model or axis of models that a campaign tests."""
    subject = subject.values if getattr(subject, "fn", True) is None else subject
    texts: Iterable[object]
    if isinstance(subject, dict):
        texts = subject.values()
    elif isinstance(subject, (list, tuple)):
        texts = subject
    else:
        texts = [subject]
    return [origin._replace(subject=str(text)) for text in texts for origin in of_setup(text)]


def marked(preset: Any) -> dict[str, Any]:
    """Return a preset's parameters as a dict.

    If the preset models a real product, each name is a `Brought` that remembers the preset.
    """
    from distlab._real.products import PRODUCTS

    if getattr(preset, "name", None) not in PRODUCTS:
        return dict(preset)
    origin = OfPreset(preset.name, preset.settings)
    parameters: dict[str, Any] = {}
    for name, value in preset.items():
        marked_name = Brought(name)
        marked_name.origin, parameters[marked_name] = origin, value
    return parameters


@contextmanager
def treating_as_untouched(names: Collection[str]) -> Iterator[None]:
    """Within this context, treat these parameters as set by a preset, which a study has unpacked."""
    token = _unpacked_by_study.set(names)
    try:
        yield
    finally:
        _unpacked_by_study.reset(token)


def list_unchanged(first_argument: Any, keywords: Collection[str]) -> set[str] | None:
    """Return the parameters of a preset that the user has changed neither in it nor by these keywords.

    Return None if the first argument of the call is no preset.
    """
    return first_argument._unchanged() - set(keywords) if hasattr(first_argument, "_unchanged") else None


def list_untouched(
    model: str, keywords: Mapping[str, object], unchanged: Collection[str] | None = None
) -> frozenset[str]:
    """Return the parameters of a call that a preset has set, and that the user has left alone.

    `unchanged` comes from `list_unchanged`. Without it, the keywords are searched for a preset that was
    unpacked with **. The parameter `system`, which selects a product's rules, is never included: if a change
    has switched those rules off, the user must get a warning.
    """
    if unchanged is None:
        from distlab._inputs.preset_table import unpacked

        unchanged = unpacked(model, keywords)
    return frozenset({*unchanged, *_unpacked_by_study.get()} - {"system"})


@cache
def _constants(name: str) -> dict[str, str]:
    product = OfPreset(name, None).product
    decided = {parameter for setting in product.settings for parameter in setting.parameters}
    choices = {field.name for field in describe(product.model).params if field.type == "choice"}
    return {k: v for k, v in _defaults(name).items() if k in choices - decided}


@cache
def _defaults(name: str) -> dict[str, Any]:
    return OfPreset(name, None).product.parameters({})


def found_in(model: str, given: Mapping[str, object]) -> list[OfPreset]:
    """Return the presets behind these parameters.

    A preset that was unpacked with ** is recognised by the names of its parameters and their order.
    """
    if of_subjects := _of_subjects(given.get("subject")):
        return of_subjects
    names = list(given)
    origins = {id(name.origin): name.origin for name in names if isinstance(name, Brought)}
    if origins or PRODUCTS not in sys.modules:  # without that module, there is no preset to unpack
        return list(origins.values())
    return [
        OfPreset(product.name, None)
        for product in sys.modules[PRODUCTS].PRODUCTS.values()
        if product.model == model
        and [n for n in names if n in _defaults(product.name)] == [*_defaults(product.name)]
    ]
