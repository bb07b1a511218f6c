"""The conclusions of L13.01. The tests run them with the notebook's variables."""

from distlab.lesson.graders import sidecar_design

POD = "services.container_pod"
limited, free = costs.sel(proxy_quota="with the limit"), costs.sel(proxy_quota="no limit")


def claim_retries():
    """A sidecar shares a pod with an unchanged application, and adds to it"""
    without, with_one = 1 - gain.mean("success_ratio")
    assert with_one < without / 20


def claim_rebuilds():
    """a fix takes one rebuild instead of one for each service"""
    both = dl.sweep(POD, pattern=["library", "sidecar"], services=40, jobs=1, reps=2)
    assert list(both.mean("rebuilds")) == [40, 1] and list(both.mean("rollouts")) == [40, 40]


def claim_throttling():
    """Without a limit, the sidecars cost little more than their passes

    a CPU limit can add far more, even if the average use is below it

    With evenly spaced requests, the same limit would cost almost nothing
    """
    heavy = checkouts | dict(max_attempts=2, proxy_cpu="1.25ms", jobs=3000, reps=3, seed=2)
    for changes in {}, {"jobs": 30_000}, {"app_cpu": "exponential(5ms)"}:
        both = dl.sweep(POD, **heavy | changes, proxy_quota=[0.2, None])
        capped, uncapped = both.mean("added_latency_p99")
        assert uncapped < 0.02 and capped > 5 * uncapped and both.mean("proxy_cpu_use").max() < 0.16
    even = dl.sweep(POD, **heavy, proxy_quota=0.2, interarrival="1s")
    assert even.mean("added_latency_p99") < 0.02


def claim_fate():
    """a proxy that crashes as often as the application doubles the downtime"""
    alone, paired = 1 - fate.mean("availability")
    assert 1.8 < paired / alone < 2.2


def claim_task_is_no_luck():
    """proxies may add at most 25 ms at the 99th percentile"""
    for seed in 2, 3, 4:
        low, enough = (sidecar_design.sale("sidecar", 2, limit, seed=seed) for limit in (0.3, 0.4))
        assert enough.added_latency_p99 < 0.025 < low.added_latency_p99 and enough.success_ratio > 0.998


def check_checkouts_that_succeed():
    check("(1 − 0.02^attempts)⁵", [0.98**5, (1 - 0.02**2) ** 5], gain, column="success_ratio")


def check_no_period_exceeds_the_quota():
    check("periods with more CPU time than Linux allows", 0, limited, column="violations")


def numbers():
    says("a pass, they add # ms at", 1000 * free.mean("added_latency_p99")[-1])
    says("With the limit they add about # ms, although", 1000 * limited.mean("added_latency_p99")[-1], to=10)
    says("although they use only # cores", limited.mean("proxy_cpu_use")[-1])
    says("So # % of the periods", 100 * limited.mean("proxy_throttled_fraction")[-1])
    says("and # % fail. With one retry in each sidecar, # % fail", *100 * (1 - gain.mean("success_ratio")))
    says("down for # s a day, and with sidecars for # s", *86400 * (1 - fate.mean("availability")))


def added_ms(*changes):
    return 1000 * edited(*changes).mine.mean("added_latency_p99")


def edit_1():
    none, _, whole = added_ms("proxy_quota=0.2, quota_burst=[0, 0.5, 1]")
    short, long = added_ms('proxy_quota=0.2, quota_period=["20ms", "1s"]')
    says("added p99 from about # ms", none, to=10)
    says("to # ms, and a period of 1 s cuts it to # ms", whole, long)
    assert short > none


def edit_2():
    large = added_ms("arrival_rate=600, proxy_quota=[2, 2.5, 3, 4], proxy_threads=8, app_threads=16")
    says("No: it adds # ms", large[0])


def edit_3():
    mine = edited("app_error_probability=0.3, max_attempts=[1, 2, 3]").mine.sel(proxy_quota=0.2)
    says("# %, # % and # % succeed", *100 * mine.mean("success_ratio"))
    says("quota: about #, # and # ms", *1000 * mine.mean("added_latency_p99"), to=10)


def edit_own_traffic():
    """To try the bursts of your own traffic"""
    with open("access.log", "w") as file:
        for n in range(1200):  # bursts of 30 requests, twice a second
            time = f"12:00:{n // 30 / 2 + n % 30 / 1000:06.3f}"
            print(f'10.0.0.1 - - [01/Jan/2025:{time} +0000] "GET / HTTP/1.1" 200 512', file=file)
    assert added_ms('arrival_times=dl.arrivals("access.log")')[0] > 1.5 * added_ms()[0]
