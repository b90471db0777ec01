/** A Delta table in a bucket, and the runs of a source that reads it. */
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import {
  s3Source,
  type S3SourceOptions,
} from "../../../lib/connectors/s3/definition.ts";
import { driver } from "../../../lib/connectors/s3/source.ts";
import type {
  Reader,
  ReadGap,
} from "../../../lib/connectors/shared/contract/contract.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { DeltaTable } from "../../fixtures/formats/delta_table.ts";
import type { MinioServer } from "../../fixtures/servers/minio.ts";

export class DeltaBucket extends DeltaTable implements Disposable {
  readonly #root: string;
  readonly #options: S3SourceOptions;
  readonly #bucket: Bucket;
  #cursor: string | undefined;

  /** The server must have the bucket `shop`. The source reads `folder` of the table. */
  constructor(server: MinioServer, root: string, folder = "") {
    super();
    const place = { endpoint: server.url, bucket: "shop", ...server.keys };
    const options = optionsOf(s3Source, { ...place, prefix: root + folder });
    this.#root = root;
    this.#options = options;
    this.#bucket = new Bucket(options, new AwsCredentials(options, stageOf()));
  }

  /** As `read`, but the source does not get past its first gap. */
  async waitsAt(): Promise<string | undefined> {
    return (await this.readAll("gap")).gaps[0]?.id;
  }

  /** The source stores its cursor, and dies before its first row. */
  async crash(): Promise<void> {
    await this.readAll("records");
  }

  [Symbol.dispose](): void {
    this.#bucket[Symbol.dispose]();
  }

  protected async write(path: string, body: Uint8Array): Promise<void> {
    await this.#bucket.send(this.#root + path, { method: "PUT", body });
  }

  protected async remove(path: string): Promise<void> {
    await this.#bucket.send(this.#root + path, { method: "DELETE" });
  }

  protected async readAll(endsAt?: "gap" | "records") {
    const reader = await driver.open(this.#options, stageOf()) as Reader;
    const { signal } = new AbortController(), cursor = this.#cursor;
    const rows: string[] = [], gaps: ReadGap[] = [];
    const events = reader.read({ partition: 0, cursor, signal, until: "now" });
    for await (const event of events) {
      if (event.kind === "gap" && event.onGap === "stop") gaps.push(event);
      if (endsAt === "gap" ? gaps.length > 0 : event.kind === endsAt) break;
      for (const record of recordsOf(event)) {
        this.#cursor = record.cursor;
        if (!record.skip) rows.push(textOf(record.payload));
      }
    }
    await reader.close?.();
    return { rows, gaps };
  }
}
