/** The limits of `lib/connector/schemas/`. Each comment says what happens at the limit. */

/** Bytes of a schema, from a file or a registry. A larger one cannot be used. */
export const schemaBytesMax = 4 * 1024 * 1024;
/** Schemas that one schema needs, directly or not. A schema with more cannot be used. */
export const schemaReferencesMax = 200;
/** Schemas that a source remembers for its keys, and for its values, counted for each topic. Then it forgets the oldest. */
export const schemasCachedMax = 4_000;
/** Time that a source remembers that an id has no usable schema. Then it asks the registry again. */
export const schemaFaultAgeMs = 1_000;
/** Time that a message waits for the registry to learn its id. Then it is unreadable. */
export const registryLagMs = 5_000;
/** Time after such a wait in vain in which no message waits. */
export const registryLagPauseMs = 30_000;
/** Age of the latest version of a subject in a sink. Then the next write asks for it again. */
export const latestSchemaAgeMs = 60_000;
/** Time for an answer of a schema registry. Then it counts as down. */
export const registryRequestMs = 10_000;
/** Bytes of decoded keys and values that are passed on together. More go into the next batch. */
export const decodedEventBytes = 2 * 1024 * 1024;
