// All three services in one process, for a server.
import * as catalog from "./catalog.ts";
import * as mail from "./mail.ts";
import * as price from "./price.ts";

await Promise.all([catalog.serve(), price.serve(), mail.serve()]);
console.log("The services are ready");
