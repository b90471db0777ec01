/** The writer of one file or folder, for each path that the records name. */
import { messageOf } from "../../base/errors.ts";
import { thisSystem } from "../../base/platform.ts";
import { comparedName } from "../../base/systems.ts";
import type { FormerColumns } from "../shared/formats/parquet/former_columns.ts";
import type { SinkDriver } from "../shared/contract/contract.ts";
import { pathNaming } from "../shared/files/path_names.ts";
import { withSnapshot } from "../shared/placeholders/snapshot_writer.ts";
import { openTargetSet } from "../shared/placeholders/target_set.ts";
import {
  type Targets,
  withTargets,
} from "../shared/placeholders/target_writer.ts";
import { filledIn } from "../shared/placeholders/template.ts";
import { type FileSinkOptions, sinkFormat } from "./definition.ts";
import { driver as oneTarget } from "./sink.ts";
import { pathsWithParts } from "./named_paths.ts";
import { tryWrite } from "./write_trial.ts";

const targets: Targets<FileSinkOptions> = {
  naming: {
    ...pathNaming,
    identity: (path) => comparedName(path, thisSystem),
  },
  template,
  optionsFor,
  unfinished: (options) =>
    options.path && sinkFormat(options) === "parquet"
      ? pathsWithParts(options.path)
      : [],
  checkServer: (options, stage) =>
    oneTarget.check!(
      optionsFor(options, filledIn(template(options), () => "_")),
      stage,
    ),
};

/** `opened` gets the name of each target before its writer opens, and can give it the columns of replaced files. */
export function namedTargets(
  opened?: (name: string) => Promise<FormerColumns | undefined>,
): SinkDriver<FileSinkOptions> {
  const one: SinkDriver<FileSinkOptions> = {
    ...oneTarget,
    async open(options, stage) {
      const own = { ...options, former: await opened?.(template(options)) };
      return await oneTarget.open(own, stage);
    },
  };
  const driver = withSnapshot(
    withTargets(one, targets),
    targets,
    (setups) => openTargetSet(one, setups),
  );
  return {
    ...driver,
    async check(options, stage, ...rest) {
      const warnings = await driver.check!(options, stage, ...rest);
      const name = filledIn(template(options), () => "_");
      try {
        tryWrite(optionsFor(options, name), stage);
        return warnings;
      } catch (error) {
        if (name === template(options)) throw error;
        // The paths that the records name may exist, with other rights.
        return [...warnings, messageOf(error)];
      }
    },
  };
}

function template({ folder, path }: FileSinkOptions): string {
  return folder ?? path!;
}

/** A value at the end of a path does not choose the format. */
function optionsFor(options: FileSinkOptions, name: string): FileSinkOptions {
  if (options.folder !== undefined) return { ...options, folder: name };
  const own = { ...options, path: name }, format = sinkFormat(options);
  return sinkFormat(own) === format ? own : { ...own, format };
}
