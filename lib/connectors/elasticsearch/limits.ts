/** The limits of the connector `elasticsearch`. Each comment says what happens at the limit. */

/** Bytes of a document's id in Elasticsearch. A record with a longer one becomes a dead letter. */
export const documentIdBytesMax = 512;
/** Time that Elasticsearch keeps a list of ids between two pages. Then `verify` fails. */
export const inspectionScrollMinutes = 30;
/** Bytes of the name of an index. A record that names a longer one becomes a dead letter. */
export const indexNameBytesMax = 255;
