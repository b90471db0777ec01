/** Finds and moves the leaders of partitions, with the library's own requests. */
import {
  alterPartitionReassignmentsV0,
  Connection,
  createAPI,
  metadataV10,
  Writer,
} from "@platformatic/kafka";

/** Runs `work` on a new connection to one broker. */
export async function atBroker<T>(
  address: string,
  work: (connection: Connection) => Promise<T>,
): Promise<T> {
  const connection = new Connection("test").on("error", () => {});
  const [host, port] = address.split(":");
  try {
    await connection.connect(host!, Number(port));
    return await work(connection);
  } finally {
    await connection.close();
  }
}

/** The cluster as one broker sees it now. Rejects while a partition of `topics` has no leader. */
export function metadataAt(
  address: string,
  ...topics: string[]
): Promise<metadataV10.MetadataResponse> {
  return atBroker(
    address,
    (connection) => metadataV10.api.async(connection, topics, false, false),
  );
}

/** ElectLeaders for the preferred replica, which the library lacks. The metadata shows the result. */
const electLeader = createAPI<[string, number], void>(
  43,
  0,
  (topic: string, partition: number) =>
    Writer.create().appendInt32(1).appendString(topic, false)
      .appendInt32(1).appendInt32(partition).appendInt32(30_000),
  () => {},
  false,
  false,
);

/** Assigns the replicas of a partition, and elects the first if it is in sync. */
export function askForReplicas(
  controller: string,
  name: string,
  partitionIndex: number,
  replicas: number[],
): Promise<void> {
  return atBroker(controller, async (connection) => {
    await alterPartitionReassignmentsV0.api.async(connection, 30_000, true, [
      { name, partitions: [{ partitionIndex, replicas }] },
    ]);
    await electLeader.async(connection, name, partitionIndex);
  });
}
