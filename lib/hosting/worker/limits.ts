/** The limits of `lib/hosting/worker/`. Each comment says what happens at the limit. */

/** Bytes of a row that a connector finds for a lookup. With a larger row, the record fails. */
export const lookupRowBytesMax = 64 * 1024;
/**
 * The young generation of a Worker's heap. When it is full, V8 collects it and frees the buffers of
 * sockets and libraries. By itself V8 lets it grow to 64 MiB.
 */
export const workerYoungMib = 3;
/** The same for `once`, whose few Workers are always busy. It saves CPU time. Twice as much would cost 35 MiB. */
export const busyWorkerYoungMib = 12;
/** The heap of a Worker. Above it, the Worker restarts. With this limit V8 also keeps less garbage. */
export const workerHeapMibMax = 1_024;
/** A larger batch moves to another thread without a copy. A smaller one can share its buffer. */
export const movedBytesMin = 16 * 1024;
/** Bytes of the batches that share a message to the router. They are copied. More go into the next message. */
export const sharedMessageBytesMax = 64 * 1024;
/** Unsettled bytes of small batches that a source sends without an answer of the router. Then each batch waits for one. */
export const offeredBytesMax = 64 * 1024;
/** Unsettled records and bytes of a source with a port. Above them, senders must try again. */
export const deliveredRecordsMax = 100_000;
export const deliveredBytesMax = 64 * 1024 * 1024;
/** With this many unsettled records, a port collects requests for this time. Each batch costs the router CPU time. */
export const busyDeliveryRecords = 16;
export const busyDeliveryMs = 1;
/** Bytes of the JSON that describes the records of a source. Sinks do not learn of further fields. */
export const sourceTypeBytesMax = 256 * 1024;
/** A Worker asks its router for the lease again after this time, even if more of the lease was left. */
export const knownLeaseMsMax = 2_000;
