/** The limits of `otlp`. Each name contains the unit, and each comment says what happens at the limit. */

/** The default of `max_bytes`, as in the OpenTelemetry Collector. A larger request is refused, and its sender drops it. */
export const otlpRequestBytes = 20 * 1024 * 1024;
/** Records that `split` makes of one request, and their bytes. A larger request is refused. */
export const otlpItemsMax = 100_000;
export const otlpItemBytesMax = 64 * 1024 * 1024;
