/** Finds the connector for the argument of `peek`: an address as for `copy`, or the file of a pipeline. */
import { Code, ConveyorError, notAccepted } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import type {
  Address,
  Surroundings,
} from "../../../connectors/shared/contract/address.ts";
import { addressOf } from "../../../connectors/addresses.ts";
import { connectorNamed, connectors } from "../../../connectors/connectors.ts";
import { readOptions } from "../../../connectors/connector_options.ts";
import type { NamedConnector } from "../../../connectors/shared/contract/defined_options.ts";
import { peekRecordsMax } from "../../../connectors/shared/limits.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import type { Call } from "../../command.ts";
import { optionsOf } from "../copy/given_options.ts";
import { readingOptions, setOptions } from "../copy/source_options.ts";
import type { HiddenSecrets } from "../copy/hidden_secrets.ts";
import { mayBeSet, partsOf } from "../copy/table_names.ts";

interface Source {
  readonly name: string;
  readonly options: object;
}

/** `lists` is true if the records are the tables of a database or a set. `isFolder` is true for a whole folder. */
export async function peekedSource(
  call: Call,
  around: Surroundings,
  secrets: HiddenSecrets,
): Promise<{ connector: NamedConnector; lists: boolean; isFolder: boolean }> {
  const { flags } = call, place = call.words[0]!;
  const isPipeline = /\.ya?ml$/.test(place) && !place.includes("://");
  for (
    const flag of isPipeline
      ? ["table", "tables", "query"]
      : ["pipeline", "source"]
  ) {
    if (flags.texts(flag).length === 0) continue;
    throw notAccepted(
      `--${flag}`,
      `it is ${isPipeline ? "not" : "only"} for the file of a pipeline`,
    );
  }
  const given = optionsOf(flags);
  const address = isPipeline ? undefined : addressOf(place, around, given.read);
  if (address?.warning) call.note(`Warning: ${address.warning}`);
  const source = address ? sourceAt(address, flags) : await stageIn(call);
  const options = JSON.stringify(secrets.hide({
    name: source.name,
    options: { ...source.options, ...readingOptions(given, address) },
  }, "source"));
  const lists = !["table", "query"].some(flags.text) &&
    (!!address?.database || flags.texts("tables").length > 0);
  const connector = { name: source.name, role: "source", options } as const;
  const faults = new Faults();
  readOptions(connector, "", faults);
  if (faults.none) {
    return {
      connector,
      lists,
      isFolder: !!address?.sinkOfTables && !flags.text("table"),
    };
  }
  const reasons = faults.list().map(({ field, description }) =>
    `${field.slice(1)} ${description}`
  );
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot peek: ${reasons.join("; ")}`,
  );
}

/** A table is read by a query, which needs only the right `SELECT`. */
function sourceAt(
  address: Address,
  flags: Flags,
): Source {
  const { connector: name, source, database } = address;
  const table = flags.text("table"), given = flags.text("query");
  if (!database) {
    if (given) throw notAccepted("--query", "it is only for a database");
    if (!mayBeSet(address) && (table || flags.texts("tables")[0])) {
      throw notAccepted(
        table ? "--table" : "--tables",
        "it is only for a database, a folder, a workbook or a JSON document",
      );
    }
    return {
      name,
      options: { ...source, ...setOptions(address, optionsOf(flags), true) },
    };
  }
  if (flags.texts("tables").some((pattern) => pattern !== "*")) {
    throw notAccepted("--tables", "for a database, peek takes only '*'");
  }
  const from = table && partsOf(table, database).map(database.quoted).join(".");
  const query = given ??
    (from
      ? `select * from ${from} limit ${peekRecordsMax}`
      : database.tablesQuery);
  return { name, options: { ...source, query } };
}

async function stageIn(call: Call): Promise<Source> {
  const { chosen, chosenPipeline } = await import(
    "../pipeline_file/chosen_pipeline.ts"
  );
  const { stages } = (await chosenPipeline(call)).config;
  const stage = chosen(
    call.flags,
    "source",
    stages.filter(({ stageType }) => stageType === StageType.Source),
  );
  const { id } = stage;
  const connector = stage.connector && connectorOf(stage);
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
