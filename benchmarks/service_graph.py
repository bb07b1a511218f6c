"""A request through three services, with timeouts and retries, against one event of the kernel."""

import time
from functools import partial

from harness import kernel_event, paired, show

REQUESTS = 300_000
CHAIN = {"topology": "name=web, calls=api; name=api, calls=db; name=db", "arrival_rate": 270}  # 8 in progress
CHAIN |= {"timeout": "1s", "max_attempts": 3, "queue": 128}
GUARDED = {"replicas": 4, "balancer": "least_request", "breaker": "calls", "retry_budget": "throttle"}


def request(options):
    """Processor time of one request."""
    import distlab as dl

    start = time.process_time()
    dl.run("services.graph", jobs=REQUESTS, **CHAIN, **options)
    return (time.process_time() - start) / REQUESTS


def measure():
    """Time a request without and with replicas, balancers, breakers and retry budgets."""
    for name, options in (
        ("request through three services / kernel event", {}),
        ("  with replicas, balancers, breakers and retry budgets", GUARDED),
    ):
        figures = paired(partial(request, options), kernel_event)
        show(name, figures, "<= 16", "ns", 1e9)
