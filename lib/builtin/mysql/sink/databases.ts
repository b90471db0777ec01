/** Lets `create: true` create a missing database, be it that of the URL or that of a table. */
import { messageOf } from "../../../base/errors.ts";
import type { SinkDriver } from "../../../connector/contract.ts";
import { quoted, withConnection } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";

export function withDatabases(
  driver: SinkDriver<SinkOptions>,
): SinkDriver<SinkOptions> {
  return {
    ...driver,
    check: (options, ...rest) =>
      driver.check!(options, ...rest).catch((error) =>
        missingIn(error, options) ? [] : Promise.reject(error)
      ),
    hasData: (options, stage) =>
      driver.hasData!(options, stage).catch((error) =>
        missingIn(error, options) ? false : Promise.reject(error)
      ),
    async open(options, stage) {
      const created = new Set<string>();
      const creating = async <T>(work: () => T | Promise<T>): Promise<T> => {
        try {
          return await work();
        } catch (error) {
          const database = missingIn(error, options);
          if (!database || created.has(database)) throw error;
          await withConnection(
            { ...options, usesDatabase: false },
            (each) =>
              each.query(`create database if not exists ${quoted(database)}`),
          );
          created.add(database);
          stage.log.info("Database created", { database });
          return await creating(work);
        }
      };
      const writer = await creating(() => driver.open(options, stage));
      return {
        ...writer,
        write: (batch, call) => creating(() => writer.write(batch, call)),
      };
    },
  };
}

function missingIn(
  error: unknown,
  { create }: SinkOptions,
): string | undefined {
  return create
    ? /'(.+)'.* \(error 1049\)$/.exec(messageOf(error))?.[1]
    : undefined;
}
