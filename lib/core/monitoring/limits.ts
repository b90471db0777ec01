/**
 * The limits of `lib/core/monitoring/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Time between two looks for problems. */
export const problemLookMs = 2_000;
/** Open problems in a report, and ended ones in the history. The mildest and the oldest are left out. */
export const problemsListedMax = 500;
/** The longest time that `status --check` waits for a finding to open or pass. */
export const undecidedMsMax = 10_000;
/** Time for which a single event, such as a failed condition, stays a problem. */
export const eventLastsMs = 600_000;
/** Ages from which a record in flight and the lag of a source are problems. */
export const oldRecordMs = 300_000;
export const oldLagMs = 600_000;
/** A pulled source that has stopped in good order is a problem if no replica works again within this time. */
export const sourceReturnMs = 60_000;

/** The time over which a rate is counted. A pipeline that has settled no record for this long does not flow. */
export const rateWindowMs = 10_000;
/** Age of a waiting record from which its pipeline is behind, and the dashboard names the stage that causes the wait. */
export const lateRecordMs = 5_000;
