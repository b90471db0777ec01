/**
 * The limits of `lib/monitor/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Time between checks of the event loop's delay. */
export const loopLagProbeMs = 400;
/** Time for which a delay of the event loop is reported. It is the default interval of Prometheus. */
export const loopLagKeptMs = 60_000;
