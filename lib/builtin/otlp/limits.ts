/** The limits of `otlp`. Each name contains the unit, and each comment says what happens at the limit. */

/**
 * Time for the requests of a gRPC source that closes. Then it cuts its connections, before the
 * router stops waiting.
 */
export const otlpDrainMs = 1_000;
/** The default of `max_bytes`, as in the OpenTelemetry Collector. A larger request is refused, and its sender drops it. */
export const otlpRequestBytes = 20 * 1024 * 1024;
/** Records that `split` makes of one request, and their bytes. A larger request is refused. */
export const otlpItemsMax = 100_000;
export const otlpItemBytesMax = 64 * 1024 * 1024;
/** Values of a message that is decoded at once. A message with more is refused. */
export const otlpValuesMax = 4_000_000;
/** Bytes of the split records in one request of the sink. Further records get another request. */
export const otlpJoinedBytesMax = 1024 * 1024;
/** A request with this many different times in milliseconds does not come twice by chance. */
export const otlpUniqueTimes = 10;
/** Requests without a success whose keys a source keeps for their retries. It forgets the oldest. */
export const otlpOpenKeysMax = 10_000;
/** A time this near to a millisecond counts as that millisecond. A sender that computes with doubles misses it. */
export const otlpTimeNoiseNanos = 512n;
