//! Pushes each line of its input as a fresh event. Several copies can run at once.
//!
//!     echo hello | cargo run --bin producer 10.0.0.1:50051,10.0.0.2:50051 people

use std::{error::Error, io, time::Duration};

use tokio::time::sleep;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Status};
use uuid::Uuid;
use weather::argument;
use weather::conveyor::source::source_router_client::SourceRouterClient;
use weather::conveyor::source::{FreshEvent, PushEventsRequest};

fn is_temporary(status: &Status) -> bool {
    match status.code() {
        Code::Unavailable | Code::DeadlineExceeded | Code::FailedPrecondition => true,
        // tonic has other codes for its own timeout and for a broken connection.
        // Unlike an answer of the router, these errors have a source.
        _ => status.source().is_some(),
    }
}

/// Returns when the event is settled. Each attempt has the same key.
async fn push(
    routers: &mut [SourceRouterClient<Channel>],
    source_id: &str,
    text: String,
) -> Result<(), Status> {
    let event = FreshEvent {
        text,
        idempotency_key: Uuid::new_v4().to_string(),
        ..Default::default()
    };
    let request = PushEventsRequest {
        source_id: source_id.into(),
        events: vec![event],
    };
    loop {
        let status = match routers[0].push(request.clone()).await {
            Ok(_) => return Ok(()),
            Err(status) if is_temporary(&status) => status,
            Err(status) => return Err(status),
        };
        // After a timeout, the router still has the event, and joins the next attempt to it.
        if status.code() == Code::Unavailable {
            routers.rotate_left(1);
        }
        eprintln!("pushing again: {status}");
        sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let addresses = argument(1, "the addresses of routers")?;
    let source_id = argument(2, "the name of a source")?;
    let mut routers = Vec::new();
    for router in addresses.split(',') {
        // A dead machine closes no connection. Only a ping without an answer shows that it is gone.
        let channel = Endpoint::from_shared(format!("http://{router}"))?
            .http2_keep_alive_interval(Duration::from_secs(10))
            .keep_alive_timeout(Duration::from_secs(10))
            .connect_timeout(Duration::from_secs(10))
            .timeout(Duration::from_secs(30))
            .connect_lazy();
        let client = SourceRouterClient::new(channel);
        routers.push(client);
    }
    for line in io::stdin().lines() {
        push(&mut routers, &source_id, line?).await?;
    }
    Ok(())
}
