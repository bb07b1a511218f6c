"""Ten systems as people bring them: long names, components, overload and several faults.

`dl.run("services.graph", **SYSTEMS[name])` runs one, and `random_system(seed)` gives others.
"""

import random

RAFT, CACHE, LOG, QUEUE = "consensus.raft", "caching.tier", "messaging.partitioned_log", "messaging.queue"
PRIMARY, QUORUM = "replication.leader_follower_store", "replication.leaderless_quorum_kv"
USUAL = {"arrival_rate": 60, "jobs": 900, "service": "exponential(4ms)", "workers": 32, "timeout": "500ms"}
USUAL |= {"max_attempts": 3, "queue": 128}
PARALLEL = {"call_order": "parallel"}
SMALL = {"workers": 2, "service": "exponential(15ms)"}
LONGEST = "customer_identity_and_access_management_token_issuer_eu_central"  # 63 bytes, the limit


def system(calls, cells, faults, **more):
    """`calls` has lines such as "a > b c > d". A text in `cells` is a model."""
    topology = {}
    for line in calls.strip().splitlines():
        tiers = [tier.split() for tier in line.split(">")]
        for callers, callees in zip(tiers, [*tiers[1:], []], strict=True):
            for name in callers:
                topology.setdefault(name, []).extend(callees)
    rows = {name: {"calls": "|".join(callees)} if callees else {} for name, callees in topology.items()}
    for name, own in cells.items():
        rows[name] |= {"model": own} if isinstance(own, str) else own
    return USUAL | {"topology": rows} | ({"faults": "; ".join(faults)} if faults else {}) | more


def fault(kind, node, at, lasts, amount=None):
    return f"kind={kind}, node={node}, at={at}s, lasts={lasts}s" + (f", amount={amount}" if amount else "")


SHARDS = " ".join(f"search_index_shard_{k:02}" for k in range(24))
SYSTEMS = {
    "recommendations": system(  # overloaded without a fault
        "public_api_gateway > recommendation_service > feature_store_primary > postgres_analytics_replica",
        {"postgres_analytics_replica": {"workers": 2, "service": "exponential(40ms)", "queue": None}},
        [],
    ),
    "login": system(  # a diamond with the longest names
        f"""{LONGEST} > MultiFactorAuthenticationWorkflowManager passwordhashverificationworker > accounts_db
        {LONGEST} > session_cache > accounts_db""",
        {"accounts_db": RAFT, "session_cache": CACHE, "passwordhashverificationworker": SMALL},
        [
            fault("crash", "accounts_db.leader", 4, 3),
            fault("slow", "passwordhashverificationworker", 9, 2, 5),
        ],
    ),
    "video": system(  # many replicas
        """cdn_edge_proxy > playback_api > manifest_builder drm_license_server viewing_history
        manifest_builder > segment_metadata_store
        drm_license_server > hardware_key_vault""",
        {
            "cdn_edge_proxy": {"replicas": 6},
            "playback_api": {"replicas": 40, "workers": 2},
            "manifest_builder": {"replicas": 12, "workers": 1},
            "drm_license_server": {"replicas": 3, "fault_scope": "replica"} | SMALL,
            "viewing_history": QUORUM,
        },
        [fault("crash", "drm_license_server.1", 3, 5), fault("pause", "segment_metadata_store", 9, 2)],
    ),
    "shop": system(  # a retry storm
        """edge_gateway > product_catalog_service user_profile_service checkout_service
        checkout_service > payment_service inventory_service order_events
        payment_service > fraud_detection
        inventory_service > inventory_db
        product_catalog_service > catalog_cache > catalog_db
        user_profile_service > users_db""",
        {"inventory_db": RAFT, "catalog_cache": CACHE, "users_db": PRIMARY, "order_events": LOG}
        | {"fraud_detection": SMALL, "edge_gateway": {"workers": 200}},
        [fault("slow", "fraud_detection", 4, 4, 5)],
        max_attempts=3,
    ),
    "payments": system(  # a deep chain
        """merchant_api > request_validator > idempotency_guard > currency_converter > sanctions_screening
        sanctions_screening > risk_scoring_engine > payment_orchestrator > acquirer_router > card_tokenizer
        card_tokenizer > card_network_adapter > settlement_scheduler > fee_calculator > ledger_writer
        ledger_writer > general_ledger_db""",
        {"general_ledger_db": RAFT},
        [fault("gray", "card_network_adapter", 3, 3, 0.4), fault("pause", "ledger_writer", 9, 2)],
        max_attempts=1,
    ),
    "telemetry": system(  # backlogs
        """device_ingest_gateway > device_registry raw_measurements
        raw_measurements > stream_enricher > geo_lookup_service timeseries_store alert_jobs
        alert_jobs > alert_rule_evaluator > pager_notification_sender
        stream_enricher > device_registry""",
        {"raw_measurements": LOG, "alert_jobs": QUEUE, "timeseries_store": QUORUM},
        [fault("slow", "geo_lookup_service", 3, 4, 40), fault("crash", "pager_notification_sender", 9, 2)],
    ),
    "rides": system(  # links that skip layers, and breakers
        """mobile_gateway > authentication trip_coordinator rider_profiles
        trip_coordinator > driver_matching surge_pricing trip_store push_notifications
        driver_matching > driver_locations arrival_time_estimator
        surge_pricing > demand_forecast arrival_time_estimator
        arrival_time_estimator > route_planner > map_tile_cache > map_tile_storage
        authentication rider_profiles push_notifications > accounts_db
        mobile_gateway driver_matching route_planner > feature_flags""",
        {"trip_store": RAFT, "map_tile_cache": CACHE, "accounts_db": PRIMARY, "trip_coordinator": PARALLEL}
        | {"route_planner": {"breaker": "calls", "breaker_wait": 2}},
        [fault("crash", "route_planner", 4, 3), fault("slow_link", "demand_forecast", 10, 3, 100)],
        delay="1ms",
    ),
    "bank": system(  # many callers of a few shared services
        """online_banking_portal > account_overview money_transfers card_management loan_applications
        account_overview > balance_service statement_archive customer_records
        money_transfers > balance_service transfer_limits anti_money_laundering clearing_house_adapter
        card_management > customer_records card_processor transfer_limits
        loan_applications > customer_records credit_bureau_client document_storage
        balance_service transfer_limits card_processor > core_banking_mainframe
        customer_records anti_money_laundering > customer_cache > customer_db
        money_transfers card_management loan_applications > audit_trail
        audit_trail > compliance_archive""",
        {"customer_cache": CACHE, "customer_db": PRIMARY, "audit_trail": LOG}
        | {"online_banking_portal": PARALLEL, "core_banking_mainframe": {"workers": 3}},
        [fault("slow", "core_banking_mainframe", 4, 3, 4), fault("isolate", "credit_bureau_client", 11, 2)],
        max_attempts=1,
    ),
    "search": system(  # a wide fan
        f"""search_frontend > spelling_correction query_aggregator
        query_aggregator > {SHARDS}""",
        {"query_aggregator": PARALLEL, "search_index_shard_17": SMALL | {"timeout": "200ms"}},
        [fault("slow", "search_index_shard_17", 4, 3, 4), fault("crash", "search_index_shard_05", 11, 2)],
        max_attempts=1,
    ),
    "marketplace": system(  # thirty services
        """global_load_balancer > storefront_web mobile_backend
        storefront_web > product_search product_details shopping_cart session_service
        mobile_backend > session_service checkout_orchestrator recommendations
        product_search > search_ranking search_index
        product_details > catalog_cache customer_reviews dynamic_pricing
        catalog_cache > catalog_db
        customer_reviews > reviews_db
        shopping_cart > dynamic_pricing cart_store
        session_service > session_store
        recommendations > feature_store ranking_model_server
        checkout_orchestrator > inventory_reservation payment_gateway shipping_quotes order_events
        inventory_reservation > inventory_db
        payment_gateway > fraud_detection card_network_adapter
        order_events > warehouse_fulfillment email_notifications
        dynamic_pricing > tax_calculation""",
        {"catalog_cache": CACHE, "catalog_db": PRIMARY, "cart_store": QUORUM, "inventory_db": RAFT}
        | {"order_events": LOG, "fraud_detection": SMALL, "global_load_balancer": PARALLEL | {"workers": 200}}
        | {"storefront_web": PARALLEL | {"replicas": 4}, "customer_reviews": {"optional": True}},
        [
            fault("slow", "fraud_detection", 4, 3, 5),
            fault("crash", "reviews_db", 5, 4),
            fault("crash", "inventory_db.leader", 12, 2),
        ],
        max_attempts=1,
    ),
}


def random_system(seed, count=None):
    """A graph of 6 to 30 services, between a chain and a star, in which a third have a second caller."""
    rng = random.Random(seed)
    known = sorted({name for one in SYSTEMS.values() for name in one["topology"] if "shard" not in name})
    names = rng.sample(known, count or rng.randint(6, 30))
    power = rng.choice([0.1, 0.4, 1, 3])
    links = [
        f"{names[caller]} > {name}"
        for k, name in enumerate(names[1:], 1)
        for caller in sorted({int(k * rng.random() ** power) for _ in range(rng.choice([1, 1, 2]))})
    ]
    last = [name for name in names if not any(link.startswith(f"{name} >") for link in links)]
    cells = {name: {"replicas": rng.randint(2, 9)} for name in rng.sample(names, 2)}
    cells |= {name: rng.choice([CACHE, PRIMARY, QUORUM]) for name in last[:4]}
    return system("\n".join(links), cells, [], jobs=4, max_attempts=1)
