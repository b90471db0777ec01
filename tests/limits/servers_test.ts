/** The trials of `table_test.ts` that need real servers. */
import { mysqlMissing } from "../fixtures/servers/mysql.ts";
import { postgresMissing } from "../fixtures/servers/postgres.ts";
import { redisMissing } from "../fixtures/servers/redis.ts";
import { serverTrials } from "./trials/servers.ts";
import { testTrials } from "./trials/trial.ts";

const missing = redisMissing ?? postgresMissing ?? mysqlMissing("mariadb");

await testTrials(serverTrials, 1_000, missing);
