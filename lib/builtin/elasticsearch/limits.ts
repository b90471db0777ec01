/** The limits of the connector `elasticsearch`. Each comment says what happens at the limit. */

/** Old documents that a mirror finds and deletes with one request. More need another one. */
export const mirrorRemovedDocumentsMax = 10_000;
/** Bytes of a document's id in Elasticsearch. A record with a longer one becomes a dead letter. */
export const documentIdBytesMax = 512;
/** Time that Elasticsearch keeps a list of ids between two pages. Then `verify` fails. */
export const inspectionScrollMinutes = 30;
/** Bytes of the name of an index. A record that names a longer one becomes a dead letter. */
export const indexNameBytesMax = 255;
/** For this many indexes, a sink remembers whether they make their own ids. It forgets the oldest. */
export const knownIndexesMax = 10_000;
/** Requests in one write that repeat documents whose versions were too low. Then these records wait for a retry. */
export const versionRaisesMax = 3;
