id: sessions
stages:
  - id: group
    connector:
      sqlite:
        path: site.db
        query: |
          with timed as (
            select visitor, unixepoch(at) as time from clicks
          ), paused as (
            select *, time - lag(time, 1, time) over (partition by visitor order by time) as pause from timed
          ), numbered as (
            select *, sum(pause > 30 * 60) over (partition by visitor order by time) as session from paused
          )
          select visitor, datetime(min(time), 'unixepoch') as started,
            max(time) - min(time) as seconds, count(*) as clicks
          from numbered group by visitor, session
  - id: store
    connector:
      sqlite: { path: site.db, table: sessions, create: true, replace: true }
edges: [group -> store]
