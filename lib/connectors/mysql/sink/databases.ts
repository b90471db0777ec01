/** Lets `create: true` create a missing database, be it that of the URL or that of a table. */
import type { SinkDriver } from "../../shared/contract/contract.ts";
import { quoted, withConnection } from "../connection.ts";
import type { SinkOptions } from "../definition.ts";
import { isServerError, noSuchDatabase } from "../faults.ts";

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

/** Only the server's own message names the database, in quotes in each of its languages. */
function missingIn(
  error: unknown,
  { create }: SinkOptions,
): string | undefined {
  const { cause } = Object(error);
  return create && isServerError(cause) && cause.errno === noSuchDatabase
    ? /'(.+)'/.exec(cause.message)?.[1]
    : undefined;
}
