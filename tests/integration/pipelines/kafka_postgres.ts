/** The examples in the pages of Kafka and PostgreSQL. */
import { assert } from "@std/assert";

export interface Example {
  /** Creates the table. */
  readonly sql: string;
  readonly yaml: string;
}

/** The pipeline with this id. Only the address of the broker is changed. */
export function example(
  page: "kafka" | "postgres",
  id: string,
  broker: string,
): Example {
  const text = Deno.readTextFileSync(
    new URL(`../../../docs/reference/connectors/${page}.md`, import.meta.url),
  );
  const [, sql, yaml] =
    [...text.matchAll(/```sql\n(.*?)```.*?```yaml\n(.*?)```/gs)]
      .find(([, , yaml]) => yaml!.startsWith(`id: ${id}\n`)) ?? [];
  assert(sql && yaml, `${page}.md has no pipeline "${id}"`);
  return { sql, yaml: yaml.replace("127.0.0.1:9092", broker) };
}

/** A message for the pipeline `orders`. */
export function order(id: number): string {
  return JSON.stringify({ id, customer: `customer ${id}`, total: id + 0.5 });
}
