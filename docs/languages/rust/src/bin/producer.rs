//! Pushes each line of its input as a fresh event. Several copies can run at once.
//!
//!     echo hello | cargo run --bin producer 127.0.0.1:50051 people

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
    client: &mut SourceRouterClient<Channel>,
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
        match client.push(request.clone()).await {
            Ok(_) => return Ok(()),
            Err(status) if is_temporary(&status) => eprintln!("pushing again: {status}"),
            Err(status) => return Err(status),
        }
        sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let router = argument(1, "the address of a router")?;
    let source_id = argument(2, "the name of a source")?;
    let router = Endpoint::from_shared(format!("http://{router}"))?;
    let channel = router.timeout(Duration::from_secs(30)).connect_lazy();
    let mut client = SourceRouterClient::new(channel);
    for line in io::stdin().lines() {
        push(&mut client, &source_id, line?).await?;
    }
    Ok(())
}
