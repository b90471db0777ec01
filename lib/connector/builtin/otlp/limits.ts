/** The limits of `otlp`. Each name contains the unit, and each comment says what happens at the limit. */

/**
 * Time for the requests of a gRPC source that closes. Then it cuts its connections, before the
 * router stops waiting.
 */
export const otlpDrainMs = 1_000;
/** Records that `split` makes of one request, and their bytes. A larger request is refused. */
export const otlpItemsMax = 100_000;
export const otlpItemBytesMax = 64 * 1024 * 1024;
/** Values of a message that is decoded at once. A message with more is refused. */
export const otlpValuesMax = 4_000_000;
