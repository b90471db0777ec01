id: requests
enabled: true
stages:
  - { id: log, connector: { file: { path: requests.txt, follow: true } } }
  - id: parse
    function: |
      export default ({ text }) => {
        const [time, id, status] = text.split(" ");
        return { key: id, eventTime: new Date(time), json: { status: Number(status) } };
      };
  - id: store
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        table: requests
        columns: { id: key, at: event_time, status: json.status }
        on_conflict: nothing
edges: [log -> parse -> store]
