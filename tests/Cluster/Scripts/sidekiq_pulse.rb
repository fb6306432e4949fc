# Enqueues a job every few milliseconds and works on it. Prints "ok" for each job that ran, or the error of an enqueue.
# Usage: ruby sidekiq_pulse.rb direct|sentinel PORT...
require "sidekiq/cli"

$stdout.sync = true
mode, *ports = ARGV
options = { url: "redis://127.0.0.1:#{ports[0]}" }
unless mode == "direct"
  options = { url: "redis://mymaster", sentinels: ports.map { |port| { host: "127.0.0.1", port: port.to_i } } }
end
Redis.silence_deprecations = true
Sidekiq.redis = options
Sidekiq.logger = Logger.new(nil)

class Pulse
  include Sidekiq::Worker

  def perform
    $stdout.write("ok\n")
  end
end

producer = Thread.new do
  loop do
    begin
      Pulse.set(queue: mode).perform_async
    rescue Redis::BaseError, Errno::ECONNRESET => error # redis-rb does not wrap a reset while it connects.
      $stdout.write("#{error.inspect}\n")
    end
    sleep 0.02
  end
end

require "sidekiq/launcher"
Sidekiq.options.merge!(queues: [mode], concurrency: 2)
Sidekiq::Launcher.new(Sidekiq.options).run
producer.join # Any other error ends the program, so that the test shows it.
