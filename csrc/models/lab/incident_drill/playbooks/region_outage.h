/* What the two files of the playbook region_outage share: region_outage.c describes the incident and holds
 * the policies, region_outage_run.c runs it. */
#ifndef DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_REGION_OUTAGE_H
#define DISTLAB_LAB_INCIDENT_DRILL_PLAYBOOKS_REGION_OUTAGE_H
#include "models/lab/incident_drill/playbook.h"

enum { OUTAGE_REGIONS = 4, OUTAGE_INTERVAL = 15, OUTAGE_SAMPLES = 40 }; /* places are regions; INTERVAL: s */
enum { OUTAGE_POWER_LOSS, OUTAGE_BACKBONE_CUT, OUTAGE_GRAY_FAILURE, OUTAGE_FALSE_ALARM };
enum {
    OUTAGE_ASK_REGION,
    OUTAGE_PING_REGION,
    OUTAGE_FAIL_OVER,
    OUTAGE_FAIL_BACK,
    OUTAGE_ADD_CAPACITY,
    OUTAGE_SLOW_RETRIES,
    OUTAGE_RESTART_CLIENTS
};
enum { OUTAGE_FAILED, OUTAGE_HEALTHY, OUTAGE_PING_LOSS, OUTAGE_CONNECTED, OUTAGE_REFUSED, OUTAGE_WRITES };
enum {
    OUTAGE_SAYS_SETUP,
    OUTAGE_SAYS_RULES,
    OUTAGE_SAYS_DOWN,
    OUTAGE_SAYS_UP,
    OUTAGE_SAYS_STUCK,
    OUTAGE_SAYS_MOVES,
    OUTAGE_SAYS_SILENT,
    OUTAGE_SAYS_HOLDS,
    OUTAGE_SAYS_COPIED,
    OUTAGE_SAYS_PINGS
};

/* One region at the end of an interval. */
typedef struct outage_sample {
    bool runs, up;  /* up: as the controller says */
    double missed;  /* changes that it has sent and the next region has not received */
    double unheard; /* s since the controller heard from it */
} outage_sample;

typedef struct outage_evidence {
    uint32_t regions;
    double utilisation; /* of each region before the incident; the player is told */
    outage_sample samples[OUTAGE_SAMPLES + 1][OUTAGE_REGIONS];
} outage_evidence;

typedef struct outage_state {
    double async_lag, ttl_ignored;
    double gray_loss, repair; /* repair: s until a cut backbone works again */
    outage_evidence seen;
    double ping_loss[OUTAGE_SAMPLES + 1][OUTAGE_REGIONS]; /* for probes */
} outage_state;

int dlab_region_outage_simulate(dlab_drill *drill);

#endif
