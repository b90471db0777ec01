//! Registers a service with a router, and renews its lease with heartbeats.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context, Result};
use tokio::time::{interval, sleep, timeout};
use tokio_stream::{StreamExt, wrappers::IntervalStream};
use tonic::metadata::MetadataValue;
use tonic::{Request, Status, transport};

use crate::access::{bearer, needs_tls};
use crate::conveyor::common::{Endpoint, ServiceIdentity};
use crate::conveyor::registry::service_registry_client::ServiceRegistryClient;
use crate::conveyor::registry::{HeartbeatRequest, RegisterRequest};

const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);
const SERVICE_HEADER: &str = "conveyor-service";

/// Turns away a call for a service that had this address before. `name` is percent-encoded.
pub fn own_call(name: &'static str, request: Request<()>) -> Result<Request<()>, Status> {
    match request.metadata().get(SERVICE_HEADER) {
        Some(called) if called != name => {
            let mut status = Status::unavailable(format!("this is {name}"));
            let own = MetadataValue::from_static(name);
            status.metadata_mut().insert(SERVICE_HEADER, own);
            Err(status)
        }
        _ => Ok(request),
    }
}

/// Never returns. The router must be able to reach the service at `address`.
pub async fn stay_registered(
    router: transport::Endpoint,
    identity: ServiceIdentity,
    address: SocketAddr,
) {
    let router = router
        .connect_timeout(ANSWER_TIMEOUT)
        .timeout(ANSWER_TIMEOUT);
    loop {
        if let Err(error) = hold_lease(&router, &identity, address).await {
            eprintln!("registering again: {error:#}");
        }
        sleep(HEARTBEAT_INTERVAL).await;
    }
}

/// Returns when the router has ended the stream, or has forgotten the registration.
async fn hold_lease(
    router: &transport::Endpoint,
    identity: &ServiceIdentity,
    address: SocketAddr,
) -> Result<()> {
    let bearer = needs_tls(address).then(bearer).transpose()?;
    let with_token = move |mut request: Request<()>| {
        if let Some(bearer) = bearer.clone() {
            request.metadata_mut().insert("authorization", bearer);
        }
        Ok(request)
    };
    let mut registry = ServiceRegistryClient::with_interceptor(router.connect().await?, with_token);
    let request = RegisterRequest {
        identity: Some(identity.clone()),
        endpoint: Some(Endpoint {
            host: address.ip().to_string(),
            port: address.port().into(),
            use_tls: needs_tls(address),
        }),
        heartbeat_interval: Some(HEARTBEAT_INTERVAL.try_into()?),
        ..Default::default()
    };
    let lease = registry.register(request).await?.into_inner();

    let beat = HeartbeatRequest {
        service_id: identity.service_id.clone(),
        registration_id: lease.registration_id,
        ..Default::default()
    };
    let beats = IntervalStream::new(interval(HEARTBEAT_INTERVAL)).map(move |_| beat.clone());
    let mut answers = registry.heartbeat(beats).await?.into_inner();
    loop {
        let answer = timeout(ANSWER_TIMEOUT, answers.message())
            .await
            .context("the router is silent")??;
        if !answer.is_some_and(|answer| answer.acknowledged) {
            return Ok(());
        }
    }
}
