/** Finds the connector and the options for an argument of `copy` or `peek`. Errors never show a login. */
import { basename } from "node:path";
import { unescape } from "node:querystring";
import { notAccepted } from "../base/errors.ts";
import { driveOf, type System, withSlashes } from "../base/systems.ts";
import { formatOfName } from "./shared/formats/format.ts";
import type { Address, Surroundings } from "./shared/contract/address.ts";
import { serverOf } from "./shared/contract/data_location.ts";
import { databaseAt } from "./database_addresses.ts";
import { pathTest } from "./file/path_pattern.ts";
import { bucketLogin } from "./s3/address.ts";

const files = { connector: "file", hasFiles: true };
const mustMatch = { require_files: true };
const onlySource = "it can only be read";
const standardStreams: Address = {
  ...files,
  sinkConnector: "stdout",
  place: "-",
  isStream: true,
  source: { path: "-" },
  sink: {},
  lacksFormat: true,
};

/** `given` has the options of `--read` or `--write`. */
export function addressOf(
  text: string,
  around: Surroundings,
  given: Readonly<Record<string, unknown>> = {},
): Address {
  if (text === "-") return standardStreams;
  const drive = driveOf(text, around.system ?? "unix");
  if (
    seemsLogin.test(text.slice(drive.length)) &&
    around.fileAt(text).kind === undefined
  ) {
    throw notAccepted("…", `it seems to have a login, but is none of ${forms}`);
  }
  const database = databaseAt(text, around);
  if (database) return database;
  const [, scheme, host = "", rest = ""] =
    /^([\w+:]+):\/\/([^/]*)\/?(.*)$/s.exec(text) ?? [];
  if (scheme === undefined) return pathAt(text, around);
  if (scheme === "s3" && !/[@:]/.test(host.replace(/\$\{.*\}/, ""))) {
    return bucketAt(host, rest, bucketLogin(around, given), given);
  }
  if (/^https?$/.test(scheme) && URL.canParse(text)) {
    return {
      ...files,
      place: serverOf(text),
      isStream: true,
      source: { path: text },
      sink: onlySource,
      name: unescape(basename(new URL(text).pathname)),
      formerName: basename(new URL(text).pathname).replaceAll("%20", " "),
      isDownload: true,
    };
  }
  if (scheme === "kafka" && rest && !text.includes("@")) {
    const source = { brokers: host.split(","), topic: rest };
    // The last part of a topic's name is no extension.
    const name = rest.replaceAll(".", "_");
    return { connector: scheme, place: text, source, sink: onlySource, name };
  }
  throw notAccepted(`${scheme}://…`, `it is none of ${forms}`);
}

export function needsAwsProfiles(address: string | undefined): boolean {
  return address?.startsWith("s3://") === true;
}

/** Such as `ada:s3cret@host/shop`, or `Server=host;Pwd=s3cret`. */
const seemsLogin = /^(?![\w+:]+:\/\/|sqlite:).*(:.*@|(password|pwd)\s*=)/is;

const forms =
  "a path, -, postgres://USER:PASSWORD@HOST/DATABASE, mysql://…, s3://BUCKET/KEY, https://… and kafka://HOST:PORT/TOPIC";

function pathAt(
  text: string,
  { fileAt, system = "unix" }: Surroundings,
): Address {
  const path = withSlashes(text, system);
  const { real, kind, start } = fileAt(path);
  const place = withSlashes(real, system);
  const isPipe = kind === "file" && start === "";
  const name = place.split("/").findLast((part) => /^[^*.]/.test(part));
  const file = { ...files, place, source: { path }, name, isMissing: !kind };
  if (path.includes("*")) {
    return {
      ...file,
      source: { path, ...mustMatch },
      ...pattern(place, system),
    };
  }
  if (kind !== "folder" && !path.endsWith("/")) {
    return {
      ...file,
      name: basename(path),
      ...isPipe && { isStream: true },
      ...oneFile(path, { path }),
    };
  }
  const trimmed = path.replace(/(?<=.)\/+$/, "");
  // "D:" alone is the current folder of that drive.
  const folder = trimmed === driveOf(path, system) ? `${trimmed}/.` : trimmed;
  return {
    ...file,
    source: { path: `${folder}/`, ...mustMatch },
    sink: { folder },
    sinkOfTables: (table, format) => ({ path: `${folder}/${table}.${format}` }),
    lacksFormat: true,
  };
}

function pattern(
  place: string,
  system?: System,
): Pick<Address, "sink" | "matches" | "warning"> {
  // Other tools also read the folders below.
  const warning = /\/\*\*[^/]*$/.test(place)
    ? 'In the name of a file, "**" means "*". To read the folders below too, write "**/*" in its place'
    : undefined;
  return { sink: "it is a pattern", matches: pathTest(place, system), warning };
}

function oneFile(
  name: string,
  sink: object,
): Pick<Address, "sink" | "lacksFormat"> {
  if (/\.(xls[xm]?|zip|avro|duckdb)$/i.test(name)) {
    return { sink: "this format is not written: use .csv, .jsonl or .parquet" };
  }
  const hasFormat = formatOfName(name) !== "text" || /\.parquet$/i.test(name);
  return { sink, lacksFormat: !hasFormat };
}

/** The source asks the bucket what the key is. For a target, which need not exist, a key without an extension is a folder. */
function bucketAt(
  bucket: string,
  key: string,
  server: object,
  given: object,
): Address {
  const name = [bucket, ...key.split("/")]
    .findLast((part) => /^[^*.]/.test(part));
  const login = { bucket, ...server };
  const place = `s3://${bucket}/${key}`.replace(/\/$/, "");
  const source = {
    ...login,
    path: "prefix" in given ? undefined : key || "**/*",
    ...mustMatch,
  };
  const common = { ...files, connector: "s3", place, name, source };
  if (key.includes("*")) return { ...common, ...pattern(place) };
  if (/\.[a-z]\w*$/i.test(key)) {
    return { ...common, ...oneFile(key, { ...login, key }) };
  }
  const folder = key.replace(/[^/]$/, "$&/");
  return {
    ...common,
    sink: { ...login, prefix: folder || undefined },
    sinkOfTables: (table) => ({ ...login, prefix: `${folder}${table}/` }),
    lacksFormat: true,
  };
}
