// Pure
/** Gives pg_dump the login of a stage. All of it travels in the environment, so no password is in an argument. */
import type { LoginPlan } from "../login/login_plan.ts";

/** The paths of the certificates, if the connection has them. */
export interface TlsFiles {
  readonly ca?: string | undefined;
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export function dumpEnvironment(
  plan: LoginPlan,
  files: TlsFiles,
): Record<string, string> {
  const { known, servers, settings } = plan;
  const role = settings.role &&
    `-c role=${settings.role.replace(/[\\\s]/g, "\\$&")}`;
  const variables = {
    PGHOST: servers.map(({ name }) => name).join(),
    PGHOSTADDR: known.hostaddr,
    PGPORT: servers.map(({ port }) => port).join(),
    PGDATABASE: plan.database,
    PGUSER: plan.user,
    PGPASSWORD: known.password,
    PGPASSFILE: known.passfile,
    PGOPTIONS: [known.options, role].filter(Boolean).join(" "),
    PGAPPNAME: settings.application_name,
    PGCONNECT_TIMEOUT: `${Math.ceil(plan.timeoutMs / 1_000)}`,
    PGTARGETSESSIONATTRS: known.target_session_attrs,
    PGCHANNELBINDING: known.channel_binding,
    PGREQUIREAUTH: known.require_auth,
    PGGSSENCMODE: "disable",
    PGSSLMODE: sslModeOf(plan),
    PGSSLNEGOTIATION: known.sslnegotiation,
    PGSSLSNI: known.sslsni,
    PGSSLMINPROTOCOLVERSION: known.ssl_min_protocol_version,
    PGSSLMAXPROTOCOLVERSION: known.ssl_max_protocol_version,
    PGSSLROOTCERT: files.ca,
    PGSSLCERT: files.cert,
    PGSSLKEY: files.key,
    // The server prints the times in defaults and bounds in this zone.
    PGTZ: "UTC",
  };
  return Object.fromEntries(
    Object.entries(variables).filter(([, value]) => value),
  ) as Record<string, string>;
}

function sslModeOf({ attempts, verifies }: LoginPlan): string {
  if (attempts.length > 1) return attempts[0] ? "prefer" : "allow";
  if (!attempts[0]) return "disable";
  const modes = {
    nothing: "require",
    authority: "verify-ca",
    name: "verify-full",
  };
  return modes[verifies];
}
