/**
 * Real data for the demo: 20,000 flights within the USA and their airports, from the npm package
 * vega-datasets. Some rows are damaged on purpose.
 */

// Imported only for its data, so that the runtime downloads the package.
import "vega-datasets";

export interface Flight {
  readonly date: string;
  /** In minutes. Negative if the flight was early. */
  readonly delay: number;
  readonly distance: number;
  readonly origin: string;
  readonly destination: string;
}

export interface Airport {
  readonly name: string;
  readonly city: string;
  readonly state: string;
}

/** One row of this many is cut short. */
const spoiltEach = 1_000;

/** The rows of the flights file, some of them damaged. */
export async function flightRows(): Promise<readonly string[]> {
  const flights = JSON.parse(await read("flights-20k.json")) as Flight[];
  return flights.map((flight, at) => {
    const row = JSON.stringify(flight);
    return at % spoiltEach === spoiltEach / 2 ? row.slice(0, 40) : row;
  });
}

/** The airports by their three-letter codes. */
export async function airports(): Promise<ReadonlyMap<string, Airport>> {
  const [, ...lines] = (await read("airports.csv")).trim().split("\n");
  return new Map(lines.map((line) => {
    const [iata, name, city, state] = fields(line);
    return [iata!, { name: name!, city: city!, state: state! }];
  }));
}

/** Over 60,000 rows of real data, one per line: the flights, and the postal codes of the USA. */
export async function manyRows(): Promise<readonly string[]> {
  const codes = (await read("zipcodes.csv")).trim().split("\n").slice(1);
  return [...await flightRows(), ...codes.map((code) => code.trim())];
}

/** Parses a row. If it is damaged, the error says that no retry can help. */
export function parseFlight(row: string): Flight {
  try {
    const flight = JSON.parse(row) as Flight;
    if (typeof flight.origin !== "string" || !Number.isFinite(flight.delay)) {
      throw new TypeError("a flight has an origin and a delay");
    }
    return flight;
  } catch (error) {
    throw Object.assign(error as Error, { permanent: true });
  }
}

async function read(file: string): Promise<string> {
  // The package does not export its data, only build/index.js.
  const data = new URL("../data/", import.meta.resolve("vega-datasets"));
  return await Deno.readTextFile(new URL(file, data));
}

/** Splits a line of CSV. Fields may be quoted. */
function fields(line: string): string[] {
  return [...line.matchAll(/("(?:[^"]|"")*"|[^,]*)(?:,|$)/g)].map(([, field]) =>
    field!.startsWith('"') ? field!.slice(1, -1).replaceAll('""', '"') : field!
  );
}
