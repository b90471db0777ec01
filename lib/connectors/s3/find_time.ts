/** Makes the cursor in which the objects from before a time count as read. */
import type { StageContext } from "../shared/contract/contract.ts";
import { AwsCredentials } from "../shared/login/aws_credentials.ts";
import type { TimeAnswer, TimeQuestion } from "../shared/source/start_time.ts";
import { Bucket, type ListedObject } from "./bucket.ts";
import type { S3SourceOptions } from "./definition.ts";
import { selectionOf } from "./key_selection.ts";
import { listing } from "./object_choice.ts";
import { ObjectCursor, scopeOf } from "./object_cursor.ts";

/** Time for a reset to a time to list the objects. Then the reset fails. */
const resetListingMs = 12_000;

export async function findTime(
  options: S3SourceOptions,
  stage: StageContext,
  { ms }: TimeQuestion,
): Promise<TimeAnswer | undefined> {
  if (options.tables) return undefined;
  using bucket = new Bucket(options, new AwsCredentials(options, stage));
  const selection = selectionOf(options);
  const signal = AbortSignal.timeout(resetListingMs);
  const older: ListedObject[] = [];
  for await (const page of listing(bucket, selection, signal)) {
    older.push(
      ...page.filter(({ key, size, modifiedMs }) =>
        modifiedMs < ms && size > 0 && selection.fits(key)
      ),
    );
  }
  older.sort((a, b) => a.modifiedMs - b.modifiedMs);
  const cursor = new ObjectCursor(scopeOf(options));
  for (const object of older) cursor.markRead(object);
  return { cursors: [cursor.text] };
}
