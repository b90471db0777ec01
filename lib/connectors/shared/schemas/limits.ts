/** The limits of `lib/connectors/shared/schemas/`. Each comment says what happens at the limit. */

/** Bytes of a schema, from a file or a registry. A larger one cannot be used. */
export const schemaBytesMax = 4 * 1024 * 1024;
/** Schemas that one schema needs, directly or not. A schema with more cannot be used. */
export const schemaReferencesMax = 200;
/** Time that a message waits for the registry to learn its id. Then it is unreadable. */
export const registryLagMs = 5_000;
