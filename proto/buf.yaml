# Lint and breaking rules of the contract. gateway.proto keeps the names of the field it is compatible with, so no style rule applies to it.
version: v2
modules:
  - path: .
    excludes:
      - dist
      - node_modules
      - src
lint:
  use:
    - STANDARD
    - COMMENTS
  except:
    # The generated code adds the word itself: JobStream becomes JobStreamService and JobStreamClient.
    - SERVICE_SUFFIX
  ignore:
    - gateway
  # A job session carries the messages of the job stream.
  ignore_only:
    RPC_REQUEST_RESPONSE_UNIQUE: [millrace/v1/job_session.proto, millrace/v1/job_stream.proto]
    RPC_RESPONSE_STANDARD_NAME: [millrace/v1/job_session.proto]
breaking:
  use:
    - WIRE_JSON
