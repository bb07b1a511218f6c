"""Match the rows in a checkpoint with the points of one call, without running or reading any of them.

A design can list a point several times. Rows are therefore matched with the distinct points, and are copied
to their places at the end.

A generation is a set of rows that are trusted or distrusted together. Its rows have the same code identity
and come from the same build of distlab. If user code has run, they must also come from the same call: such
code can depend on things that no identity covers, such as a file that it reads, so two calls can store
different rows under one identity.
"""

from __future__ import annotations

import functools
from collections.abc import Iterable, Iterator
from typing import NamedTuple

import numpy as np

from distlab._base.aliases import Array
from distlab._engine.calls import Call
from distlab._engine.row_store import Batch, RowStore
from distlab._outputs.block import Block, expand_ranges, take_rows
from distlab._outputs.layout import Origin


class Offer(NamedTuple):
    """The points of one stored batch and one generation that also occur in the current call."""

    batch: Batch
    generation: str
    # The position of each point in the batch.
    positions: Array
    # The index of each point among the distinct points of the current call.
    distinct: Array


class Pick(NamedTuple):
    """Some rows of an offer. Each array has an item for each row."""

    offer: Offer
    positions: Array
    distinct: Array
    reps: Array

    def select(self, rows: Array | list[int]) -> Pick:
        """Return the rows that a mask or a list of indices selects."""
        return Pick(self.offer, self.positions[rows], self.distinct[rows], self.reps[rows])

    def find_failed(self) -> Array:
        """Return whether each row has failed."""
        _, _, r0, r1 = self.offer.batch.where
        return np.isin(self.positions * (r1 - r0) + self.reps - r0, self.offer.batch.failed)


class Stock:
    """An index of the stored rows whose points occur in the current call.

    The rows are divided into three lists. `offers` can be reused, and are sorted newest first. `unsuitable`
    rows have other outputs or needed a larger budget. `of_other_code` rows were computed by different code.
    """

    def __init__(self, store: RowStore, call: Call, identities: Array) -> None:
        self._store = store
        self._call = call
        self.read_call = functools.cache(store.read_call)
        self._numbers: dict[tuple[bytes, int, bytes], int] = {}
        numbers = [self._numbers.setdefault(identity, len(self._numbers)) for identity in identities.tolist()]
        self._by_parameters = {identity[:2]: number for identity, number in self._numbers.items()}

        # A call can list the same point several times. Distinct point d occurs `_copies[d]` times, and its
        # positions in the call are `_points[_starts[d] : _starts[d] + _copies[d]]`.
        self._points = np.argsort(numbers, kind="stable")
        self._copies = np.bincount(numbers)
        self._starts = np.cumsum(self._copies) - self._copies

        self.offers: list[Offer] = []
        self.unsuitable: list[Offer] = []
        self.of_other_code: list[Offer] = []
        for batch in store.find_batches(identities):
            self._match_batch(batch)
        self.offers.sort(key=lambda offer: -offer.batch.call)

    def _match_batch(self, batch: Batch) -> None:
        """Split a batch by code identity, and add each part to one of the three lists of offers."""
        groups: dict[tuple[bytes, bool], dict[int, int]] = {}
        for position, identity in enumerate(batch.identities.tolist()):
            is_current = identity in self._numbers
            number = self._numbers[identity] if is_current else self._by_parameters.get(identity[:2])
            if number is not None:
                groups.setdefault((identity[2], is_current), {}).setdefault(number, position)
        writer = self.read_call(batch.call)
        is_suitable = writer.has_outputs_for(self._call) and writer.fits_budget_of(self._call)
        for (code, is_current), positions in groups.items():
            generation = f"{code.hex()} {writer.build or batch.call}"
            offer = Offer(batch, generation, np.array([*positions.values()]), np.array([*positions]))
            if not is_current:
                self.of_other_code.append(offer)
            elif is_suitable:
                self.offers.append(offer)
            else:
                self.unsuitable.append(offer)

    def make_mask(self, r0: int, r1: int) -> Array:
        """Return an all-False mask of the shape (distinct points, r1 - r0)."""
        return np.zeros((len(self._copies), r1 - r0), bool)

    def pick_rows(self, offers: Iterable[Offer], r0: int, is_taken: Array) -> list[Pick]:
        """Pick each row that is not yet taken from the first offer that has it, and mark it in `is_taken`.

        The first column of the mask `is_taken` is repetition r0.
        """
        picks = []
        for offer in offers:
            _, _, low, high = offer.batch.where
            low = max(low, r0)
            high = min(high, r0 + is_taken.shape[1])
            if low >= high:
                continue
            points, reps = np.nonzero(~is_taken[offer.distinct, low - r0 : high - r0])
            pick = Pick(offer, offer.positions[points], offer.distinct[points], reps + low)
            if offer.batch.failed and not self.read_call(offer.batch.call).has_failures_for(self._call):
                pick = pick.select(~pick.find_failed())
            if pick.reps.size:
                is_taken[pick.distinct, pick.reps - r0] = True
                picks.append(pick)
        return picks

    def read_blocks(self, picks: Iterable[Pick], origin: Origin) -> Iterator[Block]:
        """Yield the rows of each pick, at their places in the call."""
        with self._store.in_words():
            reader = self._store.make_reader(origin)
        batch = None
        for pick in picks:
            if pick.offer.batch is not batch:
                batch = pick.offer.batch
                stored = self._store.read_block(batch, reader)
            copies = self._copies[pick.distinct]
            reps = np.repeat(pick.reps, copies)
            sources = np.repeat(pick.positions, copies) + stored.where[0]
            targets = self._points[expand_ranges(self._starts[pick.distinct], copies)]
            yield take_rows(origin.model, stored, (sources, reps), (targets, reps))
