/** Finds the connector for the argument of `peek`: a path, a URL, or the file of a pipeline. */
import { Code, ConveyorError, notAccepted } from "../../../lib/base/errors.ts";
import type { Flags } from "../../../lib/cli/flags.ts";
import {
  connectorNamed,
  connectors,
} from "../../../lib/connector/builtin/connectors.ts";
import { readOptions } from "../../../lib/connector/connector_options.ts";
import type { NamedConnector } from "../../../lib/connector/defined_options.ts";
import { Faults } from "../../../lib/records/pipeline/faults.ts";
import { StageType } from "../../../proto/messages/router.ts";
import type { Call } from "../command.ts";
import { formatFlags } from "../commands/shared_flags.ts";
import { integerFlag } from "../integer_flag.ts";

interface Source {
  readonly name: string;
  readonly options: object;
}

export async function peekedSource(call: Call): Promise<NamedConnector> {
  const { flags } = call, place = call.words[0]!;
  const isPipeline = /\.ya?ml$/.test(place) && !place.includes("://");
  for (const flag of isPipeline ? ["table"] : ["pipeline", "source"]) {
    if (flags.text(flag) === undefined) continue;
    throw notAccepted(
      `--${flag}`,
      `it is ${isPipeline ? "not" : "only"} for the file of a pipeline`,
    );
  }
  const source = isPipeline ? await stageIn(call) : sourceAt(place, flags);
  const options = JSON.stringify({
    ...source.options,
    ...formatOptions(flags),
  });
  const connector = { name: source.name, role: "source", options } as const;
  const faults = new Faults();
  readOptions(connector, "", faults);
  if (faults.none) return connector;
  const reasons = faults.list().map(({ field, description }) =>
    `${field.slice(1)} ${description}`
  );
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot peek: ${reasons.join("; ")}`,
  );
}

function sourceAt(place: string, flags: Flags): Source {
  const [source] = connectors.flatMap(({ name, peek }) => {
    const options = peek?.optionsAt?.(place, flags.text("table"));
    return options ? [{ name, options }] : [];
  });
  if (source) return source;
  // The rest of a URL can have a password.
  throw notAccepted(
    place.replace(/:\/\/.*/s, "://…"),
    "it is neither the URL of a database nor SCHEME://HOST:PORT/TOPIC. For another source, or a topic with a login, name the file of a pipeline",
  );
}

async function stageIn(call: Call): Promise<Source> {
  const { chosen, chosenPipeline } = await import(
    "../pipeline_file/chosen_pipeline.ts"
  );
  const { stages } = (await chosenPipeline(call)).config;
  const { id, connector } = chosen(
    call.flags,
    "source",
    stages.filter(({ stageType }) => stageType === StageType.Source),
  );
  const peek = connector && connectorNamed(connector.name)?.peek;
  if (!connector || !peek) {
    const names = connectors.filter(({ peek }) => peek).map(({ name }) => name);
    throw notAccepted(
      id,
      `peek reads only ${
        names.join(", ")
      }; "conveyor tail" shows the records of a running stage`,
    );
  }
  const options = JSON.parse(connector.options);
  if (peek.needs && !options[peek.needs]) {
    throw notAccepted(
      id,
      `the stage has no "${peek.needs}"; use "conveyor peek URL --table NAME"`,
    );
  }
  for (const name of peek.without ?? []) delete options[name];
  return { name: connector.name, options };
}

function formatOptions(flags: Flags): object {
  return Object.fromEntries(formatFlags.flatMap(({ name }) => {
    const text = flags.text(name);
    const value = name === "skip-lines"
      ? integerFlag(flags, name, 0)
      : name === "columns"
      ? text?.split(",")
      : text;
    return value === undefined ? [] : [[name.replace("-", "_"), value]];
  }));
}
