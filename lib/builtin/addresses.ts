/** Finds the connector and the options for an argument of `copy` or `peek`. Errors never show a login. */
import { basename } from "node:path";
import { unescape } from "node:querystring";
import { notAccepted } from "../base/errors.ts";
import { formatOfName } from "../formats/format.ts";
import type { Address, Surroundings } from "../connector/address.ts";
import { serverOf } from "../connector/place.ts";
import { databaseAt } from "./database_addresses.ts";

const files = { connector: "file", hasFiles: true };
const onlySource = "it can only be read";
const standardStreams: Address = {
  ...files,
  sinkConnector: "stdout",
  place: "-",
  source: { path: "-" },
  sink: {},
  lacksFormat: true,
};

export function addressOf(text: string, around: Surroundings): Address {
  if (text === "-") return standardStreams;
  const database = databaseAt(text, around);
  if (database) return database;
  const [, scheme, host = "", rest = ""] =
    /^([\w+:]+):\/\/([^/]*)\/?(.*)$/s.exec(text) ?? [];
  if (scheme === undefined) return pathAt(text, around);
  if (scheme === "s3" && !host.includes("@")) {
    return bucketAt(host, rest, around.variables);
  }
  if (/^https?$/.test(scheme) && URL.canParse(text)) {
    return {
      ...files,
      place: serverOf(text),
      source: { path: text },
      sink: onlySource,
      name: unescape(basename(new URL(text).pathname)),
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

const forms =
  "a path, -, postgres://USER:PASSWORD@HOST/DATABASE, mysql://…, s3://BUCKET/KEY, https://… and kafka://HOST:PORT/TOPIC";

function pathAt(path: string, { fileAt }: Surroundings): Address {
  const { real: place, kind } = fileAt(path);
  if (kind === undefined && /:.*@|password\s*=/is.test(path)) {
    throw notAccepted("…", `it seems to have a login, but is none of ${forms}`);
  }
  const name = place.split("/").findLast((part) => /^[^*.]/.test(part));
  const file = { ...files, place, source: { path }, name };
  if (path.includes("*")) return { ...file, sink: "it is a pattern" };
  if (kind !== "folder" && !path.endsWith("/")) {
    return { ...file, name: basename(path), ...oneFile(path, { path }) };
  }
  const folder = path.replace(/(?<=.)\/+$/, "");
  return {
    ...file,
    source: { path: `${folder}/` },
    sink: { folder },
    sinkOfTables: (table, format) => ({ path: `${folder}/${table}.${format}` }),
    lacksFormat: true,
  };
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

/** A key without an extension is a folder. */
function bucketAt(
  bucket: string,
  key: string,
  variables: Surroundings["variables"],
): Address {
  const name = [bucket, ...key.split("/")]
    .findLast((part) => /^[^*.]/.test(part));
  const login = { bucket, ...bucketLogin(variables) };
  const place = `s3://${bucket}/${key}`.replace(/\/$/, "");
  const common = { ...files, connector: "s3", place, name };
  const [prefix, suffix, more] = key.split("*");
  if (more !== undefined) throw notAccepted(place, "it can have only one *");
  if (suffix !== undefined) {
    const source = { ...login, prefix, suffix: suffix || undefined };
    return { ...common, source, sink: "it is a pattern" };
  }
  if (/\.[a-z]\w*$/i.test(key)) {
    const source = { ...login, prefix: key, suffix: key };
    return { ...common, source, ...oneFile(key, { ...login, key }) };
  }
  const folder = key.replace(/[^/]$/, "$&/");
  const options = { ...login, prefix: folder || undefined };
  return {
    ...common,
    source: options,
    sink: options,
    sinkOfTables: (table) => ({ ...login, prefix: `${folder}${table}/` }),
    lacksFormat: true,
  };
}

/** The variables of Amazon's own tools. */
function bucketLogin(variables: Surroundings["variables"]): object {
  const first = (...names: string[]) => names.find((name) => variables[name]);
  const value = (...names: string[]) => variables[first(...names) ?? ""];
  const reference = (name: string) => `\${env:${name}}`;
  const role = value("AWS_ROLE_ARN"),
    token = value("AWS_WEB_IDENTITY_TOKEN_FILE");
  return {
    endpoint: value("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"),
    region: value("AWS_REGION", "AWS_DEFAULT_REGION"),
    ...role && token && !first("AWS_ACCESS_KEY_ID")
      ? { web_identity: { role_arn: role, token_file: token } }
      : {
        access_key_id: reference("AWS_ACCESS_KEY_ID"),
        secret_access_key: reference("AWS_SECRET_ACCESS_KEY"),
        session_token: first("AWS_SESSION_TOKEN") &&
          reference("AWS_SESSION_TOKEN"),
      },
  };
}
