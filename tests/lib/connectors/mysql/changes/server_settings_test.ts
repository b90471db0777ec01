import { assertEquals, assertMatch } from "@std/assert";
import {
  binlogAdvice,
  binlogWarnings,
  type Server,
  versionFault,
} from "../../../../../lib/connectors/mysql/changes/server_settings.ts";

function serverOf(variables: object, more: Partial<Server> = {}): Server {
  const sound = {
    ...{ binlog_format: "ROW", binlog_checksum: "CRC32", sync_binlog: "1" },
    ...{ binlog_row_image: "FULL", binlog_row_metadata: "FULL" },
  };
  return {
    ...{ isMariaDb: false, hasLimitedAdmin: false, user: "reader" },
    variables: new Map(Object.entries({ ...sound, ...variables })),
    ...more,
  };
}

Deno.test("versionFault() refuses the versions that log no names of columns", () => {
  const versions =
    "5.7.44-log 8.0.33 9.6.0 10.4.34-MariaDB 10.11.6-MariaDB 11.4.2-MariaDB";
  assertEquals(versions.split(" ").filter(versionFault), [
    "5.7.44-log",
    "10.4.34-MariaDB",
  ]);
});

Deno.test("binlogWarnings() knows what a retention means at each provider", () => {
  const warning = (seconds: number, more = {}, rdsHours?: string | null) =>
    binlogWarnings(
      serverOf(
        { binlog_expire_logs_seconds: `${seconds}`, ...more },
        { rdsHours },
      ),
    ).join();
  const azure = { aad_auth_only: "OFF" }, rds = { basedir: "/rdsdbbin/mysql/" };
  for (
    const none of [
      warning(0),
      warning(86_400),
      warning(0, { expire_logs_days: "3" }),
      warning(60, { binlog_expire_logs_auto_purge: "OFF" }),
      warning(86_400, azure),
      warning(60, rds, "24"),
    ]
  ) assertEquals(none, "");
  assertMatch(warning(3_600), /is 3600.*SET PERSIST \w+_seconds = 604800;$/);
  assertMatch(warning(0, azure), /is 0. Set in the provider's.*=604800$/);
  assertMatch(warning(0, rds, null), /hours is NULL. Run: CALL/);
  assertMatch(warning(0, rds, "23"), /hours is 23. Run: CALL/);
  assertMatch(warning(0, rds), /cannot see.*GRANT SELECT ON .* TO reader;$/);
  assertMatch(
    binlogWarnings(serverOf({ expire_logs_days: "0.5" }, { isMariaDb: true }))
      .join(),
    /SET GLOBAL expire_logs_days = 7;$/,
  );
});

Deno.test("binlogAdvice() gives a provider's steps in their order, and no statement", () => {
  const variables = { gtid_mode: "OFF", enforce_gtid_consistency: "OFF" };
  const advice = binlogAdvice(serverOf(variables, { rdsHours: null }), "");
  assertEquals(advice.statements, []);
  assertMatch(
    advice.notes.at(-1)!,
    /consistency=ON, then \w+=OFF_PERMISSIVE, then \w+=ON_PERMISSIVE, then gtid_mode=ON$/,
  );
});
