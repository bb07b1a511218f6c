"""Does a load shedder protect small shops from another shop's flash sale? After simiload.

The source is github.com/hkdsun/simiload, with flash_sale.json and the strategy pro_num_workers. A hundred
workers take 100 ms for a page. Small shops have 40 customers, and a sale brings 200 more for two minutes.
Each customer has one request at a time. Above 90 busy workers, the platform refuses a growing share of all.

Without the shedder, a page takes 240 ms during the sale. With it, simiload's code refuses 88 % of the small
shops' requests, and a page still takes 220 ms, because the sale's customers try 900 times a second.
If they try only 10 times a second, it refuses 59 %, and a page takes 109 ms. simiload publishes no figures;
these come from its Go code on a simulated clock, with a round trip of 1 ms.

At 900 tries a second, this script gives 87 % and 208 ms. It counts the busy workers before the one that has
finished takes its next request. In simiload, the two are a race.
"""

import distlab as dl

PLATFORM = "n0"
WORKERS = 100
SALE_START = 60  # s


class Platform(dl.Node):
    def on_start(self) -> None:
        self.requests = 0
        self.load = 0.0  # a moving average of the busy workers
        self.measured_at = -1.0

    def admits(self) -> bool:
        if not self.params.shedding or self.now - self.measured_at >= 1:
            return True
        self.requests += 1
        return self.requests % 10 < int(WORKERS - self.load)  # one in ten for each idle worker

    async def on_get(self, message: dl.Message) -> None:
        if not self.admits():
            self.reply(message, "refused")
            return
        async with self.pool("workers", WORKERS) as workers:
            await self.sleep("100ms")
            self.reply(message, "page")
            if self.now - self.measured_at > 0.1:
                self.load += (workers.busy - 1 - self.load) / 30
                self.measured_at = self.now


class Customer(dl.Node):
    RESULTS = {"refused": (0, 0), "page_time [s]": []}

    async def on_start(self) -> None:
        while True:
            sent_at = self.now
            reply = await self.call(PLATFORM, "get")
            if sent_at >= SALE_START:
                self.record("refused", reply.type == "refused")
                if reply.type == "page":
                    self.record("page_time", self.now - sent_at)
            await self.sleep(max(0, sent_at + 0.1 - self.now))


class SaleCustomer(dl.Node):
    async def on_start(self) -> None:
        await self.sleep(SALE_START)
        while True:
            next_at = self.now + 1 / self.params.sale_rate
            await self.call(PLATFORM, "get")
            await self.sleep(max(0, next_at - self.now))


nodes = [Platform] + [Customer] * 40 + [SaleCustomer] * 200
cluster = dl.Cluster(nodes, duration=SALE_START + 120, heal_time=0, shedding=True, sale_rate=900)

if __name__ == "__main__":
    sweep = cluster.sweep(shedding=[False, True], sale_rate=[10, 900], reps=3)
    print(sweep)
    print("mean page time in ms:", (1000 * sweep.mean("page_time_mean")).round(), sep="\n")
