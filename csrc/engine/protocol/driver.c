/* See driver.h. */
#include "engine/protocol/driver.h"

const dlab_field dlab_driver_fields[] = {
    DLAB_DRIVER_FIELD(.choices = DLAB_NAMES(DLAB_GENERAL_DRIVERS), .doc = DLAB_DRIVER_DOC),
    DLAB_RESEND_FIELD,
    DLAB_END,
};

void dlab_driver_state(const dlab_driver *driver, dlab_traits *traits) { traits->driver = 1 + driver->kind; }
