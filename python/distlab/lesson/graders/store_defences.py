"""The second task of L16.01: settings of a replicated store whose leader is cut off."""

from __future__ import annotations

from distlab._engine.run import run
from distlab._inputs.presets import preset
from distlab.lesson._finding import Finding, Goal


def grader(ack: str, reads: str) -> Finding:
    """Run the partition of the story with these settings."""
    metrics = run(
        preset("slow_replay"),
        ack=ack,
        read_routing=reads,
        fencing="off",
        applications=2,
        beside_servers=True,
        write_rate=50,
        read_rate=50,
        keys=20,
        think_time="5ms",
        delay="exponential(10ms)",
        heartbeat_interval=0.2,
        failover_timeout=2,
        op_timeout=0.5,
        faults="kind=isolate, node=0, at=2s, lasts=6s",
        warmup=0,
        duration=12,
        seed=1,
    ).metrics
    table = (
        "| also in this run | |\n|---|---|\n"
        f"| stale reads, of anybody's write | {100 * metrics['stale_fraction']:.1f} % |\n"
        f"| operations that succeed | {100 * metrics['success_ratio']:.0f} % |\n"
        f"| time with two leaders | {metrics['two_leaders']:.1f} s |\n"
        f"| mean time of a write | {1000 * metrics['write_latency_mean']:.0f} ms |"
    )
    return Finding(
        Goal("Acknowledged writes lost", metrics["lost"], at_most=0),
        Goal("Reads that miss their own write", 100 * metrics["read_your_writes"], "%", at_most=0),
        Goal("Reads that the leader answers", 100 * metrics["leader_reads"], "%", at_most=50),
        Goal("Time in which no leader can acknowledge a write", metrics["unavailability"], "s", at_most=3),
        run=table,
    )
