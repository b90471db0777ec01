/** The lag of an `s3` source: the bytes of its unread objects. Each measurement lists the prefix. */
import { bytesAfter } from "../../files/unread_bytes.ts";
import type { LagMeter } from "../../lag.ts";
import type { AwsCredentials } from "../../login/aws_credentials.ts";
import { Bucket } from "./bucket.ts";
import { bucketUrl, type S3SourceOptions } from "./definition.ts";
import { ObjectCursor, versionOf } from "./object_cursor.ts";

export function objectsLag(
  options: S3SourceOptions,
  credentials: AwsCredentials,
): LagMeter {
  const { prefix, suffix } = options;
  return {
    unit: "bytes",
    async measure(cursors, signal) {
      const scope = [bucketUrl(options), prefix, suffix];
      const cursor = new ObjectCursor(scope, cursors.get(0));
      using bucket = new Bucket(options, credentials);
      let amount = 0, end = 0;
      for await (const page of bucket.list(prefix, signal)) {
        for (const object of page) {
          const { key, size } = object;
          if (!key.endsWith(suffix)) continue;
          end += size;
          if (!cursor.see(object)) continue;
          amount += bytesAfter(cursor.startOf(versionOf(object)), key, size);
        }
      }
      return { amount, end };
    },
  };
}
