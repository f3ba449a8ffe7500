// @generated
/// Generated client implementations.
pub mod gateway_client {
    #![allow(
        unused_variables,
        dead_code,
        missing_docs,
        clippy::wildcard_imports,
        clippy::let_unit_value,
    )]
    use tonic::codegen::*;
    use tonic::codegen::http::Uri;
    #[derive(Debug, Clone)]
    pub struct GatewayClient<T> {
        inner: tonic::client::Grpc<T>,
    }
    impl GatewayClient<tonic::transport::Channel> {
        /// Attempt to create a new client by connecting to a given endpoint.
        pub async fn connect<D>(dst: D) -> Result<Self, tonic::transport::Error>
        where
            D: TryInto<tonic::transport::Endpoint>,
            D::Error: Into<StdError>,
        {
            let conn = tonic::transport::Endpoint::new(dst)?.connect().await?;
            Ok(Self::new(conn))
        }
    }
    impl<T> GatewayClient<T>
    where
        T: tonic::client::GrpcService<tonic::body::Body>,
        T::Error: Into<StdError>,
        T::ResponseBody: Body<Data = Bytes> + std::marker::Send + 'static,
        <T::ResponseBody as Body>::Error: Into<StdError> + std::marker::Send,
    {
        pub fn new(inner: T) -> Self {
            let inner = tonic::client::Grpc::new(inner);
            Self { inner }
        }
        pub fn with_origin(inner: T, origin: Uri) -> Self {
            let inner = tonic::client::Grpc::with_origin(inner, origin);
            Self { inner }
        }
        pub fn with_interceptor<F>(
            inner: T,
            interceptor: F,
        ) -> GatewayClient<InterceptedService<T, F>>
        where
            F: tonic::service::Interceptor,
            T::ResponseBody: Default,
            T: tonic::codegen::Service<
                http::Request<tonic::body::Body>,
                Response = http::Response<
                    <T as tonic::client::GrpcService<tonic::body::Body>>::ResponseBody,
                >,
            >,
            <T as tonic::codegen::Service<
                http::Request<tonic::body::Body>,
            >>::Error: Into<StdError> + std::marker::Send + std::marker::Sync,
        {
            GatewayClient::new(InterceptedService::new(inner, interceptor))
        }
        /// Compress requests with the given encoding.
        ///
        /// This requires the server to support it otherwise it might respond with an
        /// error.
        #[must_use]
        pub fn send_compressed(mut self, encoding: CompressionEncoding) -> Self {
            self.inner = self.inner.send_compressed(encoding);
            self
        }
        /// Enable decompressing responses.
        #[must_use]
        pub fn accept_compressed(mut self, encoding: CompressionEncoding) -> Self {
            self.inner = self.inner.accept_compressed(encoding);
            self
        }
        /// Limits the maximum size of a decoded message.
        ///
        /// Default: `4MB`
        #[must_use]
        pub fn max_decoding_message_size(mut self, limit: usize) -> Self {
            self.inner = self.inner.max_decoding_message_size(limit);
            self
        }
        /// Limits the maximum size of an encoded message.
        ///
        /// Default: `usize::MAX`
        #[must_use]
        pub fn max_encoding_message_size(mut self, limit: usize) -> Self {
            self.inner = self.inner.max_encoding_message_size(limit);
            self
        }
        pub async fn activate_jobs(
            &mut self,
            request: impl tonic::IntoRequest<super::ActivateJobsRequest>,
        ) -> std::result::Result<
            tonic::Response<tonic::codec::Streaming<super::ActivateJobsResponse>>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/ActivateJobs",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "ActivateJobs"));
            self.inner.server_streaming(req, path, codec).await
        }
        pub async fn stream_activated_jobs(
            &mut self,
            request: impl tonic::IntoRequest<super::StreamActivatedJobsRequest>,
        ) -> std::result::Result<
            tonic::Response<tonic::codec::Streaming<super::ActivatedJob>>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/StreamActivatedJobs",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "StreamActivatedJobs"),
                );
            self.inner.server_streaming(req, path, codec).await
        }
        pub async fn cancel_process_instance(
            &mut self,
            request: impl tonic::IntoRequest<super::CancelProcessInstanceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::CancelProcessInstanceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/CancelProcessInstance",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "CancelProcessInstance"),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn complete_job(
            &mut self,
            request: impl tonic::IntoRequest<super::CompleteJobRequest>,
        ) -> std::result::Result<
            tonic::Response<super::CompleteJobResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/CompleteJob",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "CompleteJob"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn create_process_instance(
            &mut self,
            request: impl tonic::IntoRequest<super::CreateProcessInstanceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::CreateProcessInstanceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/CreateProcessInstance",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "CreateProcessInstance"),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn create_process_instance_with_result(
            &mut self,
            request: impl tonic::IntoRequest<
                super::CreateProcessInstanceWithResultRequest,
            >,
        ) -> std::result::Result<
            tonic::Response<super::CreateProcessInstanceWithResultResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/CreateProcessInstanceWithResult",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new(
                        "gateway_protocol.Gateway",
                        "CreateProcessInstanceWithResult",
                    ),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn evaluate_decision(
            &mut self,
            request: impl tonic::IntoRequest<super::EvaluateDecisionRequest>,
        ) -> std::result::Result<
            tonic::Response<super::EvaluateDecisionResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/EvaluateDecision",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "EvaluateDecision"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn evaluate_conditional(
            &mut self,
            request: impl tonic::IntoRequest<super::EvaluateConditionalRequest>,
        ) -> std::result::Result<
            tonic::Response<super::EvaluateConditionalResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/EvaluateConditional",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "EvaluateConditional"),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn deploy_process(
            &mut self,
            request: impl tonic::IntoRequest<super::DeployProcessRequest>,
        ) -> std::result::Result<
            tonic::Response<super::DeployProcessResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/DeployProcess",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "DeployProcess"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn deploy_resource(
            &mut self,
            request: impl tonic::IntoRequest<super::DeployResourceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::DeployResourceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/DeployResource",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "DeployResource"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn fail_job(
            &mut self,
            request: impl tonic::IntoRequest<super::FailJobRequest>,
        ) -> std::result::Result<
            tonic::Response<super::FailJobResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/FailJob",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "FailJob"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn throw_error(
            &mut self,
            request: impl tonic::IntoRequest<super::ThrowErrorRequest>,
        ) -> std::result::Result<
            tonic::Response<super::ThrowErrorResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/ThrowError",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "ThrowError"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn publish_message(
            &mut self,
            request: impl tonic::IntoRequest<super::PublishMessageRequest>,
        ) -> std::result::Result<
            tonic::Response<super::PublishMessageResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/PublishMessage",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "PublishMessage"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn resolve_incident(
            &mut self,
            request: impl tonic::IntoRequest<super::ResolveIncidentRequest>,
        ) -> std::result::Result<
            tonic::Response<super::ResolveIncidentResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/ResolveIncident",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "ResolveIncident"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn set_variables(
            &mut self,
            request: impl tonic::IntoRequest<super::SetVariablesRequest>,
        ) -> std::result::Result<
            tonic::Response<super::SetVariablesResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/SetVariables",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "SetVariables"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn topology(
            &mut self,
            request: impl tonic::IntoRequest<super::TopologyRequest>,
        ) -> std::result::Result<
            tonic::Response<super::TopologyResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/Topology",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "Topology"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn update_job_retries(
            &mut self,
            request: impl tonic::IntoRequest<super::UpdateJobRetriesRequest>,
        ) -> std::result::Result<
            tonic::Response<super::UpdateJobRetriesResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/UpdateJobRetries",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "UpdateJobRetries"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn modify_process_instance(
            &mut self,
            request: impl tonic::IntoRequest<super::ModifyProcessInstanceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::ModifyProcessInstanceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/ModifyProcessInstance",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "ModifyProcessInstance"),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn migrate_process_instance(
            &mut self,
            request: impl tonic::IntoRequest<super::MigrateProcessInstanceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::MigrateProcessInstanceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/MigrateProcessInstance",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(
                    GrpcMethod::new("gateway_protocol.Gateway", "MigrateProcessInstance"),
                );
            self.inner.unary(req, path, codec).await
        }
        pub async fn update_job_timeout(
            &mut self,
            request: impl tonic::IntoRequest<super::UpdateJobTimeoutRequest>,
        ) -> std::result::Result<
            tonic::Response<super::UpdateJobTimeoutResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/UpdateJobTimeout",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "UpdateJobTimeout"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn delete_resource(
            &mut self,
            request: impl tonic::IntoRequest<super::DeleteResourceRequest>,
        ) -> std::result::Result<
            tonic::Response<super::DeleteResourceResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/DeleteResource",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "DeleteResource"));
            self.inner.unary(req, path, codec).await
        }
        pub async fn broadcast_signal(
            &mut self,
            request: impl tonic::IntoRequest<super::BroadcastSignalRequest>,
        ) -> std::result::Result<
            tonic::Response<super::BroadcastSignalResponse>,
            tonic::Status,
        > {
            self.inner
                .ready()
                .await
                .map_err(|e| {
                    tonic::Status::unknown(
                        format!("Service was not ready: {}", e.into()),
                    )
                })?;
            let codec = tonic_prost::ProstCodec::default();
            let path = http::uri::PathAndQuery::from_static(
                "/gateway_protocol.Gateway/BroadcastSignal",
            );
            let mut req = request.into_request();
            req.extensions_mut()
                .insert(GrpcMethod::new("gateway_protocol.Gateway", "BroadcastSignal"));
            self.inner.unary(req, path, codec).await
        }
    }
}
