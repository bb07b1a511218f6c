"""Sparrow's late binding (Ousterhout et al., SOSP 2013): how long does a job of 100 parallel tasks take?

The source is simulation/simulation_cancellation.py in github.com/radlab/sparrow, without cancellation and
with tasks of constant length. The scheduler probes two workers for each task. A worker queues the probe, and
asks for a task only when it has a free slot. The first hundred workers that ask get one.

At 80 % load, the original's mean response time is 121 ms with 249 workers, and 109 ms with 1000.
At its own size, 10 000 workers and 5000 jobs, it is 105 ms.
"""

import distlab as dl

TASKS = 100  # in a job
TASK_TIME = 0.1  # s
SLOTS = 4  # of a worker
DELAY = 0.0005  # s, one way
WARMUP = 0.5  # s


class Scheduler(dl.Node):
    RESULTS = {"response [s]": []}

    async def on_start(self) -> None:
        self.requests = [0] * self.params.jobs  # how many workers have asked for a task of each job
        job_rate = self.params.load * SLOTS * len(self.peers) / (TASKS * TASK_TIME)
        for job in range(self.params.jobs):
            self.create_task(self.run_job(job))
            await self.sleep(self.random.expovariate(job_rate))

    async def run_job(self, job: int) -> None:
        arrived_at = self.now
        workers = self.random.sample(self.peers, 2 * TASKS)
        await self.gather(workers, "probe", job=job, need=TASKS)
        if arrived_at > WARMUP:
            self.record("response", self.now - DELAY - arrived_at)  # until the last task ended

    def on_get_task(self, message: dl.Message) -> None:
        self.requests[message["job"]] += 1
        self.reply(message, "task" if self.requests[message["job"]] <= TASKS else "no_task")


class Worker(dl.Node):
    async def on_probe(self, probe: dl.Message) -> None:
        async with self.pool("slots", SLOTS):
            reply = await self.call(probe.src, "get_task", job=probe["job"])
            if reply.type == "task":
                await self.sleep(TASK_TIME)
                self.reply(probe, "done")


cluster = dl.Cluster([Scheduler] + [Worker] * 1000, delay=DELAY, duration="1h", jobs=2000, load=0.8)

if __name__ == "__main__":
    sizes = {f"{workers} workers": [Scheduler] + [Worker] * workers for workers in (249, 1000)}
    print(cluster.sweep(nodes=sizes, reps=10))
