/**
 * Goal: a move from MySQL or MariaDB loses no confirmed write, with three routers and both databases 20 ms away.
 * Method: the application writes until the freeze refuses it. Each router is killed once after `--prepare`.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { ClusterRouter } from "../../fixtures/routers/cluster_router.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { MySqlMoving } from "./mysql_moving.ts";

const roundTripMs = 20, options = { deno: onLoopback };

/** Places orders until the source refuses one. That transaction stays open. Returns their count and the refusal. */
async function shop(application: Connection): Promise<[number, string]> {
  for (let orders = 0;; orders++) {
    try {
      await application.query(`begin;
        insert into orders (account, total) values (${1 + orders % 3}, 5);
        update accounts set spent = spent + 5 where id = ${1 + orders % 3};
        commit`);
    } catch (error) {
      return [orders, `${error}`];
    }
  }
}

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `three routers move a distant ${flavor} with a freeze`,
    async () => {
      await using from = await MySqlServer.start({ flavor, roundTripMs });
      await using server = await PostgresServer.start({
        roundTripMs,
        superuser: false,
      });
      const cluster = await RouterCluster.start(3, options);
      await using routers = new ClusterRouter(cluster);
      await using moving = await MySqlMoving.create(
        "shop",
        routers,
        from,
        server,
      );
      await moving.source(
        "create table accounts (id int primary key, spent int not null default 0)",
        "insert into accounts (id) values (1), (2), (3)",
        `create table orders (id int auto_increment primary key, account int not null, total int,
          foreign key (account) references accounts (id))`,
      );
      using owned = new DisposableStack();
      const application = owned.adopt(
        new Connection({ url: from.url }, {}, true),
        (it) => it.close(),
      );
      await application.ready();
      const shopping = shop(application);
      await moving.mirror({}, { foreign_keys: "at_switch" });
      await moving.cutover(0, "--prepare", "--verify", "before");
      for (const node of cluster.nodes) await cluster.restart([node], options);
      await moving.defaultCutover(0, "--check", "--verify", "before");
      await moving.defaultCutover(0, "--verify", "before");

      const [orders, refusal] = await shopping;
      assertMatch(refusal, /read only|frozen|Deadlock/);
      assert(orders > 0);
      assertEquals(
        await moving.texts(
          "select count(*) from orders union all select sum(spent) / 5 from accounts",
        ),
        [`${orders}`, `${orders}`],
      );
      await moving.target`insert into orders (account) values (1)`;
      assertEquals((await routers.ctl("delete", "shop")).code, 0);
    },
  );
}
