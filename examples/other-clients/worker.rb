# A worker with durable steps, on nothing but the generated stubs. docs/guide/new-language.md explains it.
require 'grpc'
require 'json'
require 'gateway/gateway_services_pb'
require 'millrace/v1/journal_services_pb'

address = ENV.fetch('MILLRACE_ADDRESS', '127.0.0.1:26500')
GATEWAY = GatewayProtocol::Gateway::Stub.new(address, :this_channel_is_insecure, timeout: 20)
JOURNAL = Millrace::V1::Journal::Stub.new(address, :this_channel_is_insecure, timeout: 20)

def charge_card(variables, steps)
  throw :outcome, [:bpmn_error, 'CARD_REFUSED'] if variables.fetch('total') > 1000
  hold = steps.step('reserve') do |idempotency_key|
    puts "reserve #{idempotency_key}"
    { amount: variables['total'] }
  end
  steps.sleep('cool off', 1_000)
  steps.wait_for('approved', variables['approver']) if variables['approver']
  steps.step('capture') { |idempotency_key| puts "capture #{idempotency_key}" }
  { charged: hold['amount'] }
end

# The steps, sleeps and waits of one job, in sequence. A step that raises is not recorded, so do not rescue its error.
class Steps
  def initialize(job)
    headers = JSON.parse(job.customHeaders)
    @job = job
    @job_id = job.has_jobId? ? job.jobId : headers.fetch('millrace:jobId', job.key)
    @settled = Millrace::V1::JournalState.decode(headers.fetch('millrace:journal', '').unpack1('m')).settled.to_a
    @uses = Hash.new(0)
  end

  def step(name)
    use(:ENTRY_KIND_STEP, name) { |occurrence| { step: { value: yield("#{@job_id}:#{name}:#{occurrence}").to_json } } }
  end

  def sleep(name, duration_ms)
    use(:ENTRY_KIND_SLEEP, name) { { sleep: { duration_ms: duration_ms } } }
  end

  def wait_for(name, correlation_key)
    use(:ENTRY_KIND_WAIT, name) { { wait: { correlation_key: correlation_key } } }
  end

  private

  # Returns the value of an entry. The block makes the entry if the journal lacks it.
  def use(kind, name)
    occurrence = @uses[[kind, name]] += 1
    until (entry = @settled.find { |one| one.kind == kind && one.name == name && one.occurrence == occurrence })
      write(Millrace::V1::NewEntry.new(name: name, occurrence: occurrence, **yield(occurrence)), park: kind != :ENTRY_KIND_STEP)
    end
    raise "#{name} has failed: #{entry.failure.message}" if entry.failure

    JSON.parse(entry.value) unless entry.value.empty?
  end

  def write(entry, park:)
    answer = JOURNAL.write_journal(Millrace::V1::WriteJournalRequest.new(
      job_key: @job.key, lease_token: @job.jobLeaseToken, known: @settled.size, entries: [entry], park: park
    ))
    # Unlike an exception, this passes every `rescue` of the handler.
    throw :outcome, [:parked] if answer.parked
    @settled.concat(answer.settled.to_a)
  end
end

def work(job)
  kind, value = catch(:outcome) do
    [:completed, charge_card(JSON.parse(job.variables), Steps.new(job)).to_json]
  rescue StandardError => e
    [:failed, e.message]
  end
  lease = { jobKey: job.key, jobLeaseToken: job.jobLeaseToken }
  case kind
  when :completed then GATEWAY.complete_job(GatewayProtocol::CompleteJobRequest.new(**lease, variables: value))
  when :bpmn_error then GATEWAY.throw_error(GatewayProtocol::ThrowErrorRequest.new(**lease, errorCode: value))
  when :failed
    GATEWAY.fail_job(GatewayProtocol::FailJobRequest.new(**lease, retries: job.retries - 1, errorMessage: value, retryBackOff: 1_000))
  end
end

$stdout.sync = true
running = true
%w[INT TERM].each { |signal| trap(signal) { running = false } }
poll = GatewayProtocol::ActivateJobsRequest.new(
  type: 'charge-card', worker: 'ruby', timeout: 60_000, maxJobsToActivate: 1, requestTimeout: 10_000, withLease: true
)

while running
  begin
    GATEWAY.activate_jobs(poll).flat_map { |answer| answer.jobs.to_a }.each { |job| work(job) }
  rescue GRPC::BadStatus => e
    warn e.message
    sleep 1 # The broker is unreachable, or the job is gone.
  end
end
