"""The course of a result over time."""


def has(result, y):
    return False


def lines(result, y, request):
    raise NotImplementedError


def mark(ax, results, factor):
    return []


def overview(result, request):
    return None
