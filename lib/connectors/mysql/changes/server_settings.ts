// Pure: no I/O, no clock, no randomness.
/**
 * Judges the settings of a server, and says how to change them while its application runs. The administrator that a
 * provider gives out can set no global variable.
 */

/** `apply` warns if the server keeps its binlog for fewer hours. */
const mysqlRetentionHoursMin = 24;

export interface Server {
  readonly isMariaDb: boolean;
  readonly variables: ReadonlyMap<string, string>;
  /** True if the user manages other users, and still may not set a global variable. */
  readonly hasLimitedAdmin: boolean;
  /** The user as SQL. */
  readonly user: string;
  /** The value of `binlog retention hours`. Undefined if the server is not of RDS, or hides it. */
  readonly rdsHours?: string | null | undefined;
}

/** The parts of a message: what is wrong, sentences, and the statements that end it. */
export interface Advice {
  readonly faults: readonly string[];
  readonly notes: readonly string[];
  readonly statements: readonly string[];
}

type Setting = readonly [name: string, value: string | number];

const binlogSettings: readonly Setting[] = Object.entries({
  binlog_format: "ROW",
  binlog_row_image: "FULL",
  binlog_row_metadata: "FULL",
  // Without it, a damaged value looks like any other.
  binlog_checksum: "CRC32",
});
/** MySQL goes through these one by one. */
const gtidModes = ["OFF", "OFF_PERMISSIVE", "ON_PERMISSIVE", "ON"];
const advisedHours = 7 * 24;

/** Older versions do not log the names and types of columns. */
export function versionFault(version: string): string | undefined {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const isOld = version.includes("MariaDB")
    ? 100 * major + minor < 1005
    : major < 8;
  return isOld
    ? `Cannot read the binlog: the server has version ${version}. Upgrade it to MySQL 8.0 or MariaDB 10.5 at least, or read it with "query"`
    : undefined;
}

/** `untransacted` names the tables whose engine has no transactions. */
export function binlogAdvice(server: Server, untransacted: string): Advice {
  const { variables } = server, mode = variables.get("gtid_mode") ?? "ON";
  const settings = binlogSettings.filter(([name, it]) =>
    variables.get(name) !== it
  );
  const faults = settings.map(([name]) => `${name} is ${variables.get(name)}`);
  const notes: string[] = [];
  if (settings.some(([name]) => /format|image/.test(name))) {
    notes.push(
      "Open connections keep their old settings, so let the application connect again before the next apply",
    );
  }
  if (mode !== "ON") {
    faults.push(`gtid_mode is ${mode}`);
    const consistency = variables.get("enforce_gtid_consistency");
    const needsTrial = consistency === "OFF" && untransacted !== "";
    if (consistency !== "ON") {
      notes.push(
        `With GTIDs, the server refuses a transaction that writes both InnoDB and another engine, such as MyISAM${
          untransacted && `: see ${untransacted}`
        }. With enforce_gtid_consistency=WARN, its error log names such writes. ` +
          `Remove them ${
            needsTrial ? "and apply again for the next steps" : "first"
          }`,
      );
      settings.push(["enforce_gtid_consistency", needsTrial ? "WARN" : "ON"]);
    }
    const steps = needsTrial
      ? []
      : gtidModes.slice(gtidModes.indexOf(mode) + 1);
    settings.push(...steps.map((next) => ["gtid_mode", next] as const));
    if (steps.length > 0) {
      notes.push(
        "With replicas, finish each step on all servers, and let them catch up before the last",
      );
    }
  }
  const change = changeOf(server, settings);
  return { ...change, faults, notes: [...notes, ...change.notes] };
}

/** Warns of settings that can lose changes if the server crashes or the pipeline stops. */
export function binlogWarnings(server: Server): string[] {
  const warnings = [retentionWarning(server) ?? []].flat();
  if (Number(server.variables.get("sync_binlog")) === 1) return warnings;
  const words =
    "After a crash of its machine, the server can have changes that its binlog lacks";
  return [
    ...warnings,
    adviceText(words, changeOf(server, [["sync_binlog", 1]])),
  ];
}

export function adviceText(
  words: string,
  { notes, statements }: Omit<Advice, "faults">,
): string {
  const run = statements.length > 0 ? [`Run: ${statements.join(" ")}`] : [];
  return [words, ...notes, ...run].join(". ");
}

function retentionWarning(server: Server): string | undefined {
  const { variables, rdsHours, user } = server, provider = providerOf(server);
  const risk = "a stop of the pipeline can lose changes";
  const tooBrief = (name: string, value: unknown): string =>
    `The retention of the binlog is below ${mysqlRetentionHoursMin} hours, so ${risk}: ${name} is ${value}`;
  if (provider === "RDS") {
    if (Number(rdsHours) >= mysqlRetentionHoursMin) return undefined;
    return rdsHours === undefined
      ? `The user cannot see the retention of the binlog. With the default of RDS, ${risk}. ` +
        `Run: GRANT SELECT ON mysql.rds_configuration TO ${user};`
      : `${tooBrief("binlog retention hours", rdsHours ?? "NULL")}. ` +
        `Run: CALL mysql.rds_set_configuration('binlog retention hours', ${advisedHours});`;
  }
  const days = Number(variables.get("expire_logs_days") ?? 0);
  const name = "binlog_expire_logs_seconds";
  const seconds = Number(variables.get(name) ?? 0) || 86_400 * days;
  // In Azure, 0 means at once.
  const keepsAll = seconds === 0 && provider !== "Azure" ||
    variables.get("binlog_expire_logs_auto_purge") === "OFF";
  if (keepsAll || seconds >= 3_600 * mysqlRetentionHoursMin) return undefined;
  const setting: Setting = variables.has(name)
    ? [name, 3_600 * advisedHours]
    : ["expire_logs_days", advisedHours / 24];
  return adviceText(
    tooBrief(setting[0], variables.get(setting[0])),
    changeOf(server, [setting]),
  );
}

function changeOf(
  server: Server,
  settings: readonly Setting[],
): Omit<Advice, "faults"> {
  if (settings.length === 0) return { notes: [], statements: [] };
  const there =
    `in the provider's parameters, such as a parameter group of RDS`;
  if (server.hasLimitedAdmin || providerOf(server)) {
    const list = settings.map((it) => it.join("=")).join(", then ");
    return { notes: [`Set ${there}: ${list}`], statements: [] };
  }
  const file = server.isMariaDb
    ? ["Also put the values into the server's configuration file"]
    : [];
  return {
    notes: [...file, `Without SUPER, set the values ${there}`],
    statements: settings.map(([name, value]) =>
      `SET ${server.isMariaDb ? "GLOBAL" : "PERSIST"} ${name} = ${value};`
    ),
  };
}

function providerOf(
  { variables, rdsHours }: Server,
): "RDS" | "Azure" | undefined {
  const traces = ["version", "version_comment", "basedir", "log_bin_basename"]
    .map((name) => variables.get(name)).join();
  if (rdsHours !== undefined || /rdsdb|mysql-bin-changelog/.test(traces)) {
    return "RDS";
  }
  return variables.has("aad_auth_only") || /azure/i.test(traces)
    ? "Azure"
    : undefined;
}
