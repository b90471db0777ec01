/** Labels of services that several layers read. */

/**
 * Label with the id under which the records of a source count. Services with the same id are
 * replicas of one source. A service without this label is a source of its own, under its service
 * id.
 */
export const sourceIdLabel = "conveyor/source-id";
