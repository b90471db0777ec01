/** Defines `logbook`. Its server keeps named lists of texts, and numbers their entries from 1. */
import { wordsBy } from "../../../lib/sdk/cursors/words.ts";
import {
  type Connector,
  driverAt,
  type Spec,
} from "../../../lib/connectors/shared/contract/definition.ts";
import { httpUrl } from "../../../lib/connectors/shared/http/http_options.ts";
import {
  group,
  hostOf,
  required,
  text,
  type ValueOf,
} from "../../../lib/connectors/shared/contract/option.ts";
import {
  loopBy,
  serverOf,
} from "../../../lib/connectors/shared/contract/data_location.ts";

// To ship a connector, state its command level: `since(LEVEL, group(…))`.
const options = group({
  url: required(httpUrl, "The address of the server."),
  name: required(text(), "The name of an existing logbook."),
});

export type LogbookOptions = ValueOf<typeof options>;

/** A cursor has the id of the logbook, and the number of the last entry that was read. */
export const cursorForm = /^logbook (\S+) (\d+)$/;

const source: Spec<LogbookOptions> = {
  options,
  onGap: "continue",
  load: driverAt(new URL("./source.ts", import.meta.url)),
  facts: ({ url, name }) => ({
    uses: { hosts: [hostOf(url)] },
    gives: "data",
    reads: {
      servers: [serverOf(url)],
      loopWith: (written) => written.name === name && loopBy("name", name),
    },
  }),
  words: wordsBy([cursorForm, (_id, number) => `after entry ${number}`]),
};

const sink: Spec<LogbookOptions> = {
  options,
  load: driverAt(new URL("./sink.ts", import.meta.url)),
  facts: ({ url, name }) => ({
    uses: { hosts: [hostOf(url)] },
    writes: { servers: [serverOf(url)], name },
  }),
};

export const logbook: Connector = {
  name: "logbook",
  summary: "Reads and appends to a logbook.",
  source,
  sink,
};
