// Pure
/** The roles of callers. Each token and each certificate name has one role. */

/**
 * What a caller may do. A `source` pushes records. A `service` registers and processes records. A
 * `viewer` reads status, but no records. A `node` is a router. A `sidecar` has the part of
 * `node` that a sidecar needs. An `operator` may call every method.
 *
 * @internal
 */
export type Role =
  | "source"
  | "service"
  | "viewer"
  | "operator"
  | "node"
  | "sidecar";

export const roles: readonly Role[] = [
  "source",
  "service",
  "viewer",
  "operator",
  "node",
  "sidecar",
];

/** The roles that may read metrics and status. */
export const readerRoles: readonly Role[] = ["viewer", "operator", "node"];

/** True if the role sees records of others, and so the errors that quote them. Without a role, the caller is not held back. */
export function seesRecords(role: Role | undefined): boolean {
  return role !== "viewer" && role !== "source" && role !== "service";
}

export function isRole(text: unknown): text is Role {
  return roles.includes(text as Role);
}
