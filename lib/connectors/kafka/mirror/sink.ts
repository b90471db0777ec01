/** The driver of `kafka` with `mirror: true`. */
import { checkMirror } from "../../shared/mirror/owners.ts";
import { MirrorSession } from "../../shared/mirror/session.ts";
import { mirrorWriter } from "../../shared/mirror/writer.ts";
import type {
  SinkDriver,
  StageContext,
} from "../../shared/contract/contract.ts";
import type { Registry } from "../../shared/schemas/registry.ts";
import { ValueWarnings } from "../../shared/sink/value_warnings.ts";
import { brokerFault } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import { Throttle } from "../throttle.ts";
import { withTokens } from "../with_tokens.ts";
import { StoredRecords } from "./stored_records.ts";
import { KafkaTarget, type Reports } from "./target.ts";

/** Imported by URL, so that a mirror of JSON does not load them. */
const modules = {
  avro: new URL("./avro_messages.ts", import.meta.url),
  schemas: new URL("../../shared/schemas/driver.ts", import.meta.url),
};

export const driver: SinkDriver<SinkOptions> = withTokens({
  check: async (options, stage, source) => {
    const session = new MirrorSession(options, stage);
    const target = new KafkaTarget(session, options, reportsOf(stage));
    try {
      const schemas = options.registry && await import(modules.schemas.href);
      const warnings = checkMirror(session, target, source).catch((error) => {
        throw brokerFault(target.options, error);
      });
      return await (schemas?.checked(options, warnings, modeWarnings) ??
        warnings);
    } finally {
      target.close();
    }
  },
  open: async (given, stage) => {
    const options = { ...given, throttle: new Throttle(stage.log) };
    const avro = options.registry && await import(modules.avro.href);
    const reports = reportsOf(stage);
    return mirrorWriter(
      options,
      stage,
      (session) =>
        new KafkaTarget(
          session,
          options,
          reports,
          avro && new avro.AvroMessages(options),
        ),
    );
  },
});

/** Single subjects can have another mode, or have their schemas already. */
async function modeWarnings(registry: Registry): Promise<readonly string[]> {
  const mode = await registry.closedMode();
  return mode
    ? [
      `The schema registry has the mode ${mode}, so the mirror stops at each schema that it must register: set the mode READWRITE`,
    ]
    : [];
}

function reportsOf(stage: StageContext): Reports {
  return {
    warnings: new ValueWarnings(stage),
    slowTopics: new Set(),
    stored: new StoredRecords(),
  };
}
