"""The conclusions of L01.04. The tests run them with the notebook's variables."""

import numpy as np

LINK = "links.reliable_channel"
FIXED = dict(protocol="selective_repeat", handshake_rtts=0)
SCENE = dict(FIXED, payload=9 * 960, mss=960, rtt=0.5, bandwidth=10_000, send_window=3, ack_loss=0)


def times(window):
    return links.sel(send_window=f"{window} window").mean("completion_time")


def claim_window():
    """On a thin link, bandwidth sets the time. With a window of 64 KiB, round trips take over

    Bandwidth and round-trip time are separate limits

    More bandwidth helps only until the window is the limit.

    the window must hold the bandwidth-delay product
    """
    small, large = times("small"), times("large")
    assert abs(small[0] / small[1] - 3) < 0.05 and small[2] < 1.03 * small[-1] and large[-1] < small[-1] / 20
    long = FIXED | dict(payload="20MB", rtt="80ms", bandwidth="10Mbit/s", loss=0, reps=2)
    half, whole = dl.sweep(LINK, **long, send_window=[34, 68]).mean("utilisation")
    assert half < 0.5 and whole > 0.95  # the link holds 67 packets


def claim_sixth_packet():
    """the window needs a sixth for the packet that is being put on the link"""
    long = SCENE | dict(payload=900 * 960, send_window=[5, 6, 20], loss=0, reps=2)
    five, six, plenty = dl.sweep(LINK, **long).mean("transfer_rate")
    assert five < 0.85 * plenty and six > 0.99 * plenty


def prices(seed):
    """The two rows of bars with another seed. Nothing is random in the download or the best case."""
    high, low = list(bare), list(guarded)
    for k, (part, real, guardrail) in enumerate(fallacies.values()):
        if part is calls:
            high[k] = calls(**real, seed=seed) - best[calls]
            low[k] = calls(**real | guardrail, seed=seed) - best[calls]
    return high, low


def claim_prices():
    """Each of the eight fallacies has a price that you can measure, and a guardrail that lowers it.

    For this report, round trips cost the most

    Calls in sequence pay one round trip each
    """
    for high, low in [(bare, guarded), *map(prices, range(2, 7))]:
        assert np.greater(high, low).all() and min(high) > 0.1 and np.argmax(high) == 1
        assert np.allclose(high[1], 100 * 0.08) and np.allclose(low[1], 0.08)
    assert np.allclose(bare[2], 2e6 * 1500 / 1460 / 1.25e6, rtol=0.001)


def claim_loss():
    """Distance makes losses more expensive.

    One lost packet has cost more than a round trip.
    """
    clean, lossy = (dl.run(LINK, **SCENE, loss=loss, seed=1).completion_time for loss in (0, 0.1))
    assert lossy - clean > 0.5
    near, far = tcp.sel(loss=0.01).mean("completion_time") - tcp.sel(loss=0).mean("completion_time")
    assert far > 2 * near > 0


def check_download():
    """The file has 1,370 packets of up to 1,500 bytes; headers and acknowledgements have 40."""
    bandwidth = links.coords["bandwidth"]
    by_link = (2e6 + 1370 * 40 + 40) / bandwidth + 0.08
    by_window = 31 * (0.08 + 1540 / bandwidth) + (19 * 1500 - 200) / bandwidth
    check(
        "the download, by formula", np.maximum(by_link, by_window), times("small"), tolerance=1e-4, unit="s"
    )
    check("damaged downloads", 0, tcp, column="violations")


def numbers():
    says("takes # s on the old link and # s on the new one", times("small")[2], times("small")[-1])
    clean, lossy = (tcp.sel(rtt=0.08, loss=loss).mean("completion_time") for loss in (0, 0.01))
    says("takes # s without losses, and about # s if", clean, lossy)
    says("cost the most: # s, against # s", bare[1], bare[2])
    says("brings them down to # ms", 1000 * guarded[1])


def edit_1():
    page = 1000 * edited('payload="50kB"').mine.mean("completion_time")
    says("from # ms to # ms, and half the distance to # ms", page[3, 0], page[3, 1], page[2, 0])


def edit_2():
    sizes = 'payload=["40kB", "50kB"]', 'rtt="80ms"'
    new, kept_open = (
        edited(*sizes, *more).mine.sel(bandwidth="1Gbit/s").mean("completion_time")
        for more in ([], ["handshake_rtts=0"])
    )
    assert list((kept_open / new).round(1)) == [0.5, 0.6]


def edit_3():
    windows = 'rtt="80ms"', "send_window=[20, 100, 200, 700, 1400]"
    lossy, clean = (edited(*windows, loss).mine.mean("completion_time") for loss in ("loss=0.01", "loss=0"))
    assert (lossy[:, 1] < 1.1 * lossy[:, -1]).all() and (lossy[:, 0] > 1.2 * lossy[:, -1]).all()
    slow, fast = clean
    assert slow[1] == slow[-1] and fast[2] > fast[3] == fast[-1]
