/** The driver of `postgres` with `mirror: true`. */
import { checkMirror } from "../../shared/mirror/owners.ts";
import { MirrorSession } from "../../shared/mirror/session.ts";
import { mirrorWriter } from "../../shared/mirror/writer.ts";
import type { SinkDriver } from "../../shared/contract/contract.ts";
import { connect, withDatabase } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { requirePrimary } from "../sink/rights.ts";
import type { Refusals } from "./refusals.ts";
import { PostgresTarget } from "./target.ts";

export const driver: SinkDriver<SinkOptions> = {
  check: (options, stage, source) =>
    withDatabase(options, async (sql) => {
      await requirePrimary(sql, options);
      const session = new MirrorSession(options, stage);
      return checkMirror(
        session,
        new PostgresTarget(session, options, sql),
        source,
      );
    }),
  inspect: async (options) =>
    (await import("./inspector.ts")).mirrorInspector(options),
  open: (options, stage) => {
    const refusals: Refusals = new Map();
    return mirrorWriter(
      options,
      stage,
      (session) =>
        new PostgresTarget(
          session,
          options,
          connect(options, {}, { closesIdle: true, pulse: session.pulse }),
          refusals,
        ),
    );
  },
};
