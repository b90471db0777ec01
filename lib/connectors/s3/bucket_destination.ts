/**
 * Publishes drafts as objects. S3 cannot rename, but it shows a multipart upload only when that is
 * completed. So all drafts are uploaded first, and then completed together.
 */
import { createReadStream } from "node:fs";
import { tmpdir } from "node:os";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { BinaryInput } from "../shared/formats/binary_format.ts";
import { compressionOfName, mediaTypes } from "../shared/formats/format.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import { isTemporary, textOf } from "../shared/http/http_answer.ts";
import { AwsCredentials } from "../shared/login/aws_credentials.ts";
import { templateOf } from "../shared/placeholders/template.ts";
import {
  type Destination,
  type NewFile,
  partName,
  type Retry,
} from "../file/drafts/destination.ts";
import { Bucket, s3Error } from "./bucket.ts";
import { bucketUrl, objectFormat, type S3SinkOptions } from "./definition.ts";
import { encryptionHeaders } from "./encryption.ts";
import { mergePartBytes, uploadsAtOnce } from "./limits.ts";
import { countHeader, objectStore, removeAll } from "./object_store.ts";
import { abortUploads, type HeldUpload, heldUpload } from "./upload.ts";

/** S3 allows no more parts in an upload, and no more keys in a delete. Parts get larger, and deletes are split. */
const uploadPartsMax = 10_000;
const removedKeysMax = 1_000;

export class BucketDestination implements Destination {
  readonly kind: string;
  readonly draftsIn: string = tmpdir();
  readonly target: string;
  readonly #options: S3SinkOptions;
  readonly #bucket: Bucket;
  /** By key. */
  readonly #uploads = new Map<string, HeldUpload>();

  constructor(options: S3SinkOptions, stage: StageContext) {
    this.#options = options;
    this.#bucket = new Bucket(options, new AwsCredentials(options, stage));
    this.kind = options.key === undefined ? "prefix" : "object";
    this.target = `${bucketUrl(options)}/${options.key ?? options.prefix}`;
  }

  async open(key: string): Promise<(BinaryInput & Disposable) | undefined> {
    const answer = await this.#bucket.send(key, { method: "HEAD" });
    if (isTemporary(answer.status)) throw s3Error(answer);
    if (!answer.ok) return undefined;
    const size = Number(answer.headers.get("content-length"));
    const version = answer.headers.get("etag") ?? "*";
    return objectStore(this.#bucket, { ...this.#options, prefix: "" }).open(
      { path: key, folders: [], size, modifiedMs: 0, version },
      new AbortController().signal,
    );
  }

  async hasBytes(key: string): Promise<boolean> {
    const answer = await this.#bucket.send(key, { method: "HEAD" });
    if (answer.ok) return answer.headers.get("content-length") !== "0";
    if (answer.status === 404) return false;
    throw s3Error(answer);
  }

  /** Readers would take a new object for the whole of a folder with its name. */
  async refuseFolder(key: string): Promise<void> {
    const answer = await this.#bucket.probe(`${key}/`);
    if (!textOf(answer).includes("<Contents>") || await this.hasBytes(key)) {
      return;
    }
    throw new ConveyorError(
      Code.FailedPrecondition,
      `${
        quote(key)
      } is a folder in the bucket. To write into it, end its name with "/"`,
    );
  }

  async *targets(template: string): AsyncGenerator<string> {
    const { texts } = templateOf(template), start = texts[0]!;
    const names = texts.map(RegExp.escape).join("[^/]+");
    const pattern = new RegExp(`^${names}${this.#options.key ? "$" : ""}`);
    for await (const rest of this.list(start)) {
      yield* pattern.exec(start + rest) ?? [];
    }
  }

  async *list(prefix: string): AsyncGenerator<string> {
    const { signal } = new AbortController();
    for await (const objects of this.#bucket.list(prefix, signal)) {
      yield* objects.map(({ key }) => key.slice(prefix.length));
    }
  }

  /** pyarrow has such names too, but not the metadata. A merged object has a second digest in its name. */
  async hasWritten(key: string): Promise<boolean> {
    const name = /(?:^|\/)[\da-f]{32}(-[\da-f]{16,})*\.[^/]+$/.exec(key);
    if (!name || name[1]) return name !== null;
    const answer = await this.#bucket.send(key, { method: "HEAD" });
    if (isTemporary(answer.status)) throw s3Error(answer);
    return answer.headers.has(countHeader);
  }

  async prepare(files: readonly NewFile[], retry: Retry): Promise<void> {
    const options = this.#options, uploads = this.#uploads;
    if (options.replace && !options.key && files[0]) {
      // Without this right, the prefix would get the new parts and keep the old ones. The key is not in use yet.
      await retry(() => removeAll(this.#bucket, [files[0]!.name]));
    }
    const startOf = (key: string): string => key.replace(partName, "");
    const starts = new Set(files.map(({ name }) => startOf(name)));
    await atOnce(
      starts,
      (start) =>
        retry(() =>
          abortUploads(this.#bucket, start, {}, (key) => startOf(key) === start)
        ),
    );
    await atOnce(files, async ({ draft, name: key }) => {
      const compression = compressionOfName(key);
      const type = compression
        ? `application/${compression}`
        : mediaTypes[objectFormat(options)];
      const upload = await heldUpload(this.#bucket, {
        key,
        headers: { ...encryptionHeaders(options), "content-type": type },
        chunks: createReadStream(draft),
        partBytes: Math.max(
          options.part_bytes ?? mergePartBytes,
          Math.ceil(Deno.statSync(draft).size / uploadPartsMax),
        ),
      }, retry);
      uploads.set(key, upload);
    });
  }

  async publish(old: readonly string[], retry: Retry): Promise<void> {
    await atOnce(this.#uploads, async ([key, upload]) => {
      await upload.complete();
      this.#uploads.delete(key);
    });
    for (let at = 0; at < old.length; at += removedKeysMax) {
      await retry(() =>
        removeAll(this.#bucket, old.slice(at, at + removedKeysMax))
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _bucket = this.#bucket;
    await atOnce(this.#uploads.values(), (upload) => upload.abort()).catch(
      () => {},
    );
  }
}

/** Begins no more work after a failure, and rejects when the rest has ended. */
async function atOnce<T>(
  items: Iterable<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const left = Iterator.from(items), errors: unknown[] = [];
  await Promise.all(Array.from({ length: uploadsAtOnce }, async () => {
    for (const item of left) {
      if (errors.length > 0) return;
      await work(item).catch((error) => errors.push(error));
    }
  }));
  if (errors.length > 0) throw errors[0];
}
