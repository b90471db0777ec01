/**
 * Compares the level of each setting with what the last release really accepts. Its code
 * comes from the Git history, and reads the same options.
 */
import { assertEquals } from "@std/assert";
import type { Root } from "protobufjs";
import { builtins } from "../../lib/connectors/connectors.ts";
import { readOptions } from "../../lib/connectors/connector_options.ts";
import type { NamedConnector } from "../../lib/connectors/shared/contract/defined_options.ts";
import {
  namesOf,
  rolesOf,
} from "../../lib/connectors/shared/contract/definition.ts";
import { commandLevel } from "../../lib/core/cluster/state/command_levels.ts";
import { Plan } from "../../lib/pipelines/plan/plan.ts";
import { Faults } from "../../lib/core/topology/faults.ts";
import { StageType } from "../../proto/messages/router.ts";
import { parseContract } from "../../proto/proto_files.ts";
import { configCodec } from "../fixtures/flow/pipelines.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { samplesOf } from "../fixtures/releases/option_samples.ts";
import {
  lastLevel as level,
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";

const levelsFile = "lib/pipelines/plan/pipeline_level.ts";

const stageTypes = {
  source: StageType.Source,
  sink: StageType.Sink,
  lookup: StageType.Lookup,
};

function levelOfStage(stage: object, pipeline: object = {}): number {
  const config = configCodec.encode({ ...pipeline, stages: [stage] });
  return new Plan(configCodec.decode(config)).level;
}

function levelOf({ name, role, options }: NamedConnector): number {
  return levelOfStage({
    stageType: stageTypes[role],
    connector: { name, options },
  });
}

type Read = (connector: NamedConnector, path: string, faults: Faults) => void;

function accepts(read: Read, connector: NamedConnector): boolean {
  const faults = new Faults();
  read(connector, "connector", faults);
  return faults.none;
}

/** Each option of each connector, and each value of a choice. */
function samples(): readonly NamedConnector[] {
  return builtins.flatMap((connector) =>
    rolesOf(connector).flatMap((role) => {
      const named = (name: string, options: object) => ({
        name,
        role,
        options: JSON.stringify(options),
      });
      return samplesOf(
        connector[role]!.options.type,
        (options) => accepts(readOptions, named(connector.name, options)),
      ).flatMap((options) =>
        namesOf(connector).map((name) => named(name, options))
      );
    })
  );
}

/** The fields of a pipeline's messages, as `Stage.own_keys`. */
function fieldsOf(root: Root): ReadonlySet<string> {
  const types = new Set([root.lookupType("conveyor.router.PipelineConfig")]);
  const fields = new Set<string>();
  for (const type of types) {
    for (const field of type.fieldsArray) {
      fields.add(`${type.name}.${field.name}`);
      const { resolvedType } = field.resolve();
      if (resolvedType && "fieldsArray" in resolvedType) {
        types.add(resolvedType);
      }
    }
  }
  return fields;
}

/** A valid stage for each field that the last release lacks, such as "Stage.rate". */
const laterFields: Readonly<Record<string, object>> = {};
/** The same for the fields outside of stages. */
const laterOfPipeline: Readonly<Record<string, object>> = {};

export async function testSettingLevels(): Promise<void> {
  testOrSkip(
    await releaseMissing(lastRelease),
    `a setting has a level above ${level} exactly if the last release does not accept it`,
    async () => {
      const root = await packageOf(lastRelease);
      const released = await import(
        `${root}lib/connectors/connector_options.ts`
      );
      const wrong = samples().flatMap((each) => {
        const own = levelOf(each);
        const isRight = accepts(released.readOptions, each)
          ? own <= level
          : own > level && own <= commandLevel;
        return isRight
          ? []
          : `${each.name} ${each.role} has level ${own}: ${each.options}`;
      });
      assertEquals(
        wrong,
        [],
        `Give each new connector or option \`since(${
          level + 1
        }, …)\`: see ${levelsFile}`,
      );

      const known = fieldsOf(
        (await import(`${root}proto/proto_files.ts`)).parseContract(),
      );
      assertEquals(
        [...fieldsOf(parseContract()).difference(known)]
          .filter((field) =>
            levelOfStage(laterFields[field] ?? {}, laterOfPipeline[field]) <=
            level
          ),
        [],
        `Give each new field level ${
          level + 1
        } in ${levelsFile}, and a sample in laterFields`,
      );
    },
  );
}
