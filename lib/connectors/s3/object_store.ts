/** The objects of a sink, for the merge and the rewrite of its Parquet files. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { mediaTypes } from "../shared/formats/format.ts";
import {
  FileChanged,
  type FolderStore,
  isParquetName,
  type StoredFile,
} from "../shared/files/folder_store.ts";
import {
  type Answer,
  answerError,
  textOf,
} from "../shared/http/http_answer.ts";
import type { HttpRequest } from "../shared/http/http_client.ts";
import { element, xmlText } from "../shared/login/aws_xml.ts";
import { fixedStart } from "../shared/placeholders/template.ts";
import { isOutage } from "../shared/sink/unknown_fault.ts";
import {
  type Bucket,
  Denied,
  errorName,
  isNotImplemented,
  md5Header,
  s3Error,
} from "./bucket.ts";
import type { S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";
import { mergePartBytes, uploadPartBytesMax, uploadsAtOnce } from "./limits.ts";
import { keysOf, tableOf } from "./prefix_tables.ts";
import { abortUploads, upload } from "./upload.ts";

/** Bytes of an object that a merge reads. A larger object fails the merge. */
const mergedObjectBytesMax = 256 * 1024 * 1024;

/** The metadata of an object: the number of its records, and their digest. */
export const countHeader = "x-amz-meta-conveyor-records";
export const digestHeader = "x-amz-meta-conveyor-digest";

/** The folders that all keys of a sink begin with. The paths of the store are relative to them. */
export function rootOf({ prefix }: S3SinkOptions): string {
  return fixedStart(prefix).replace(/[^/]*$/, "");
}

/** The store lists only the objects of `table`. */
export function objectStore(
  bucket: Bucket,
  options: S3SinkOptions,
  table: string = tableOf(options.prefix),
): FolderStore {
  const root = rootOf(options);
  return {
    async read(path) {
      const request = { answerBytesMax: mergedObjectBytesMax };
      return (await found(bucket, root + path, request))?.body;
    },
    has: async (path) =>
      await found(bucket, root + path, { method: "HEAD" }) !== undefined,
    async write(path, chunks, signal) {
      await upload(
        bucket,
        {
          key: root + path,
          headers: {
            ...encryptionHeaders(options),
            ...path.endsWith(".parquet") &&
              { "content-type": mediaTypes.parquet },
          },
          chunks,
          partBytes: options.part_bytes ?? mergePartBytes,
        },
        { signal },
      );
    },
    discard: (path) => abortUploads(bucket, root + path, {}),
    remove: (paths) => removeAll(bucket, paths.map((path) => root + path)),
    list: (levels, signal) => listed(bucket, root, table, levels, signal),
    open: (file, signal) => ({
      size: file.size,
      readAt: async (byte, length) => {
        const range = `bytes=${byte}-${byte + length - 1}`;
        const request = { headers: { range }, signal };
        return length > 0
          ? (await unchanged(bucket, root, file, request)).body
          : new Uint8Array(0);
      },
      [Symbol.dispose]() {},
    }),
    async replace(file, chunks, signal) {
      const look = () =>
        unchanged(bucket, root, file, { method: "HEAD", signal });
      const kept = Array.from((await look()).headers)
        .filter(([name]) => name === countHeader || name === digestHeader);
      // Some servers ignore "If-Match" for a write.
      async function* checked(): AsyncGenerator<Uint8Array> {
        yield* chunks;
        await look();
      }
      const isReplaced = await upload(
        bucket,
        {
          key: root + file.path,
          headers: {
            ...encryptionHeaders(options),
            ...Object.fromEntries(kept),
            "content-type": mediaTypes.parquet,
          },
          chunks: checked(),
          partBytes: options.part_bytes ??
            (options.merge || file.size > uploadPartBytesMax
              ? mergePartBytes
              : Infinity),
          replaces: file.version,
        },
        { signal },
      );
      if (!isReplaced) throw new FileChanged();
    },
  };
}

/** Without a slash at its end, a prefix can be the start of another sink's prefix. */
async function* listed(
  bucket: Bucket,
  root: string,
  table: string,
  levels: number,
  signal: AbortSignal,
): AsyncGenerator<readonly StoredFile[]> {
  const { start, pattern } = keysOf(table);
  const name = levels > 0 || /(^|\/)$/.test(table)
    ? "[^/]+"
    : "[\\da-f]{32}(?:-[\\da-f]+)*\\.parquet";
  const layout = new RegExp(
    `^${pattern}((?:[^/]+/){${levels}})(${name})$`,
  );
  try {
    for await (const objects of bucket.list(start, signal)) {
      yield objects.flatMap(({ key, etag, size, modifiedMs }) => {
        const [, below = "", name = ""] = layout.exec(key) ?? [];
        const path = key.slice(root.length);
        const folders = below.split("/").slice(0, -1);
        return isParquetName(name)
          ? { path, folders, size, modifiedMs, version: etag }
          : [];
      });
    }
  } catch (error) {
    if (signal.aborted) throw error;
    // A wrong key or a missing bucket can be mended, and then the listing works.
    const answer = await bucket.probe(start);
    const isDenied = errorName(answer) === "AccessDenied" ||
      [405, 501].includes(answer.status) || answer.ok && !isOutage(error);
    throw isDenied
      ? new ConveyorError(
        Code.PermissionDenied,
        messageOf(error) +
          (error instanceof Denied ? "" : "; grant s3:ListBucket"),
      )
      : error;
  }
}

/** The answer about the version of an object that a listing has found. */
async function unchanged(
  bucket: Bucket,
  root: string,
  { path, version }: StoredFile,
  request: HttpRequest,
): Promise<Answer> {
  const headers = { ...request.headers, "if-match": version };
  const answer = await bucket.send(root + path, { ...request, headers });
  if (answer.ok) return answer;
  if (answer.status === 404 || answer.status === 412) throw new FileChanged();
  // The object is archived, or has another key.
  const isClosed = answer.status === 400 || answer.status === 403;
  const { code, message } = s3Error(answer);
  throw new ConveyorError(isClosed ? Code.PermissionDenied : code, message);
}

/**
 * Undefined only if a listing proves that the object is missing. A status does not: S3 can answer 403 for
 * a missing object and for old keys, and a proxy can answer 404 or 200 for any object.
 */
async function found(
  bucket: Bucket,
  key: string,
  request: HttpRequest,
): Promise<Answer | undefined> {
  const answer = await bucket.send(key, request);
  if (answer.ok && answer.headers.has("etag")) return answer;
  if (answer.status === 403 || answer.status === 404) {
    const listing = await bucket.probe(key), xml = textOf(listing);
    if (!xml.includes("</ListBucketResult>")) {
      throw s3Error(listing);
    }
    if (!xml.includes("<Contents>")) return undefined;
  }
  const { code, message } = s3Error(answer);
  throw new ConveyorError(code, `Cannot read "${key}": ${message}`);
}

/** One request deletes all, so readers see both copies of the records only for a moment. */
export async function removeAll(
  bucket: Bucket,
  keys: readonly string[],
): Promise<void> {
  const objects = keys.map((key) =>
    `<Object><Key>${xmlText(key)}</Key></Object>`
  ).join("");
  const body = new TextEncoder().encode(
    `<Delete><Quiet>true</Quiet>${objects}</Delete>`,
  );
  const answer = await bucket.ask(
    { delete: "" },
    { method: "POST", headers: md5Header(body), body },
  );
  if (isNotImplemented(answer)) return await removeEach(bucket, keys);
  if (!answer.ok) throw s3Error(answer);
  const xml = textOf(answer), name = element(xml, "Code");
  if (xml.includes("<DeleteResult") && name === "") return;
  throw answerError(
    answer,
    Code.FailedPrecondition,
    `${
      name || "no result"
    } for a delete; "merge" and "replace" need s3:DeleteObject`,
  );
}

/** For a server that cannot delete several objects with one request. */
async function removeEach(
  bucket: Bucket,
  keys: readonly string[],
): Promise<void> {
  for (let at = 0; at < keys.length; at += uploadsAtOnce) {
    const answers = await Promise.all(
      keys.slice(at, at + uploadsAtOnce)
        .map((key) => bucket.send(key, { method: "DELETE" })),
    );
    const refusal = answers.find((answer) =>
      !answer.ok && errorName(answer) !== "NoSuchKey"
    );
    if (refusal) throw s3Error(refusal);
  }
}
