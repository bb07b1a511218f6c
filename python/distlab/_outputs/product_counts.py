"""Remark on a parameter whose value is one more than the corresponding setting of the real product.

For example, nginx's `burst=5` lets six requests through, so it corresponds to `rate_burst=6`. A user who
passes the product's number as the parameter simulates a different system. Such parameters are detected by
passing the number through the preset's own translation of settings.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from distlab._base import notices
from distlab._inputs import params

if TYPE_CHECKING:
    from distlab._outputs.rows import ManyRows, OneRow
    from distlab._real.product import Product, Setting


def _translate(product: Product, setting: Setting, value: int) -> object:
    """Translate a setting's value to its parameter's value. Return None if the setting rejects it."""
    try:
        with notices.recording(silent=True):
            return product.parameters({setting.name: value}).get(setting.parameters[0])
    except ValueError:
        return None


def list_differing_counts(result: OneRow | ManyRows) -> list[str]:
    """Return a sentence for each count that the user has typed, and that is one more than the product's."""
    model = result.model
    data = result.data
    if data.preset is None:
        return []
    from distlab._real.products import PRODUCTS

    product = PRODUCTS.get(data.preset.name)
    if product is None:  # the result is from a later version
        return []
    sentences = []
    for setting in product.settings:
        if len(setting.parameters) != 1 or not isinstance(setting.default, int):
            continue
        name = setting.parameters[0]
        if name not in data.chosen or name in data.preset.untouched or name not in model.fields:
            continue
        value = params.decode(model, model.field(name), data.rows[0], data.pool)
        if not isinstance(value, (int, float)) or not float(value).is_integer():
            continue
        count = int(value)
        if data.preset.counts.get(setting.name) == count - 1:  # the user has given the setting itself
            continue
        if _translate(product, setting, count) == count + 1:
            title = product.title
            sentences.append(f"{name}={count} here is {setting.name}={count - 1} in {title}, not {count}.")
    return sentences
