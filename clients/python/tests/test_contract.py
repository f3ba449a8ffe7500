"""The generated messages."""

import inspect

from google.protobuf import descriptor_pb2, descriptor_pool

import millrace
from millrace import codec, outbox, testing
from millrace._contract.gateway import gateway_pb2
from millrace._contract.millrace.v1 import job_stream_pb2


def test_messages_keep_keys_with_64_bits() -> None:
    job = gateway_pb2.ActivatedJob(key=2**63 - 1, type="ship")
    batch = job_stream_pb2.JobBatch.FromString(
        job_stream_pb2.JobBatch(jobs=[job]).SerializeToString()
    )
    assert batch.jobs[0].key == 2**63 - 1


def test_another_client_of_zeebe_can_be_in_the_same_process() -> None:
    theirs = descriptor_pb2.FileDescriptorProto(
        name="theirs/gateway.proto", package="gateway_protocol"
    )
    theirs.message_type.add(name="ActivatedJob")
    added = descriptor_pool.Default().AddSerializedFile(theirs.SerializeToString())
    assert added.name == "theirs/gateway.proto"


def test_public_signatures_can_be_inspected() -> None:
    """Frameworks and mocks evaluate their annotations."""
    public = [
        getattr(module, name) for module in (millrace, codec, outbox) for name in module.__all__
    ]
    for one in [*public, testing.TestBroker, testing.make_job, testing.run_handler]:
        members = inspect.getmembers_static(one) if inspect.isclass(one) else [("", one)]
        for _, member in members:
            if inspect.isfunction(member):
                inspect.signature(member)
