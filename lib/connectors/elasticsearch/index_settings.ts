/** Reads the settings of an index that change what a write does. */
import {
  type Answer,
  answerError,
  blamelessCode,
  membersOf,
  refuseWebPage,
} from "../shared/http/http_answer.ts";
import {
  type HttpClient,
  type HttpRequest,
  urlBelow,
} from "../shared/http/http_client.ts";

export type IndexSettings =
  | {
    readonly kind: "found";
    /** The server makes each id from the dimensions and the time, and refuses any other. */
    readonly isTimeSeries: boolean;
    readonly isDataStream: boolean;
    /** The ingest pipelines. The option `pipeline` replaces the default one. */
    readonly defaultPipeline: string | undefined;
    readonly finalPipeline: string | undefined;
  }
  | { readonly kind: "missing" }
  /** The user may have the right to write and no other. */
  | { readonly kind: "hidden"; readonly reason: string };

interface Entry {
  readonly settings?: { readonly index?: Readonly<Record<string, string>> };
}

/** Of the indexes of an alias, a data stream or a pattern, the last by name counts. */
export async function indexSettings(
  client: HttpClient,
  url: string,
  name: string,
  request: HttpRequest = {},
): Promise<IndexSettings> {
  const path = `${
    encodeURIComponent(name)
  }/_settings/index.uuid,index.mode,index.*_pipeline`;
  const answer = await client.send(urlBelow(url, path), request);
  if (refuseWebPage(answer, "url").ok) return settingsIn(answer, name);
  const error = answerError(answer, blamelessCode(answer.status));
  if (error.message.includes("index_not_found_exception")) {
    return { kind: "missing" };
  }
  if (answer.status !== 403) throw error;
  return { kind: "hidden", reason: error.message };
}

function settingsIn(answer: Answer, name: string): IndexSettings {
  const indexes = membersOf(answer);
  const last = Object.keys(indexes).sort().at(-1) ?? name;
  const settings = (indexes[last] as Entry | undefined)?.settings?.index ?? {};
  const pipeline = (kind: string) => {
    const id = settings[`${kind}_pipeline`];
    return id === "_none" ? undefined : id;
  };
  return {
    kind: "found",
    isTimeSeries: settings["mode"]?.toLowerCase() === "time_series",
    isDataStream: last !== name && last.includes(".ds-"),
    defaultPipeline: pipeline("default"),
    finalPipeline: pipeline("final"),
  };
}
