id: tickets
enabled: true
stages:
  - id: api
    config: { token: "${env:API_TOKEN}" }
    function:
      every: 1m
      hosts: [api.example.com]
      code: |
        export default async function* (after = 0, { config }) {
          const headers = { authorization: `Bearer ${config.token}` };
          for (;;) {
            const url = `https://api.example.com/tickets?after=${after}`;
            const answer = await fetch(url, { headers });
            if (!answer.ok) throw new Error(`the API answered ${answer.status}`);
            const tickets = await answer.json();
            if (tickets.length === 0) return;
            after = tickets.at(-1).id;
            yield { records: tickets.map((json) => ({ json })), cursor: after };
          }
        }
  - id: table
    connector:
      sqlite:
        path: tickets.db
        table: tickets
        create: true
        key: [id]
        on_conflict: update
edges: [api -> table]
