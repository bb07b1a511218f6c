/* Contrasts between a control group and a treated group: estimates, intervals, tests and their power. */
#ifndef DISTLAB_CONTRAST_CONTRAST_H
#define DISTLAB_CONTRAST_CONTRAST_H
#include <distlab/model.h>

/* Number, mean and sum of squared deviations of the values so far. */
typedef struct dlab_arm_sums {
    double n, mean, squares;
} dlab_arm_sums;
void dlab_arm_add(dlab_arm_sums *sums, double value);

/* An estimate with its interval at the level 1 - alpha, and the two-sided p-value against 0. What the data do
 * not define is NaN. */
typedef struct dlab_contrast {
    double value, lower, upper, se, p;
} dlab_contrast;

/* One mean (Student's t test). */
dlab_contrast dlab_contrast_mean(dlab_arm_sums a, double alpha);
/* The difference b - a of two means (Welch's t test). */
dlab_contrast dlab_contrast_means(dlab_arm_sums a, dlab_arm_sums b, double alpha);
/* The difference b - a of two proportions (score test, and Newcombe's hybrid score interval). */
dlab_contrast dlab_contrast_shares(dlab_ratio a, dlab_ratio b, double alpha);

/* A planned test of two proportions. */
typedef struct dlab_shares_test {
    double alpha, power;
    double control_size; /* in multiples of the treated group */
} dlab_shares_test;

/* The power of a test of two proportions with n treated requests, by the normal approximation. */
double dlab_shares_power(const dlab_shares_test *p, double baseline, double treated, double n);
/* The number of treated requests that gives the planned power. */
double dlab_shares_needed(const dlab_shares_test *p, double baseline, double treated);

#endif
