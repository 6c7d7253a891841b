// What the rules are written with: connections to the examined signer, payments, and expectations.
//
// Invariant: the first failed expectation or doubt is the rule's result. After it every step does
// nothing and returns a value of the right shape, so a rule reads as a script. Every share is
// verified and every nonce remembered, whichever rule is running.
#pragma once

#include <array>
#include <functional>
#include <initializer_list>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/conform/signer_rules.h"
#include "chaos/cluster/conform/signer_talk.h"
#include "common/runtime/process.h"

namespace roulette::chaos::cluster::conform {

using Talk = std::unique_ptr<SignerTalk>;  // null only when the rule has its result

// How many inputs a payment has, and which of them a rule tampers with.
struct InputShape {
  std::size_t inputs = 1, at = 0;
};
inline constexpr InputShape kOneInput{1, 0}, kFirstOfThree{3, 0}, kLastOfThree{3, 2};
inline constexpr std::array kShapes{kOneInput, kFirstOfThree, kLastOfThree};

struct TestPayment {
  std::string key;
  std::string account = kAccount;
  bitcoin::Transaction tx;
  std::vector<bitcoin::TxOut> prevouts;
  std::vector<std::uint16_t> cosigners;
  std::size_t paid_at = 0;  // the other output is the change

  [[nodiscard]] bitcoin::TxOut& paid() { return tx.outputs[paid_at]; }
  [[nodiscard]] bitcoin::TxOut& change() { return tx.outputs[1 - paid_at]; }
};

struct SignedPayment {
  TestPayment payment;
  wire::SignRequest request;
  wire::SignResponse response;

  [[nodiscard]] wire::JournalCheck head() const {
    return {response.share_epoch, response.journal_length, response.journal_head};
  }
};

class Examiner {
 public:
  using Reasons = std::initializer_list<wire::RefusalReason>;

  Examiner(runtime::EventLoop& loop, const Files& files, SignerProcess* process);
  [[nodiscard]] runtime::EventLoop& loop() const { return loop_; }
  [[nodiscard]] const Files& files() const { return files_; }
  [[nodiscard]] bool has_process() const { return process_ != nullptr; }
  [[nodiscard]] SignerProcess& process() const { return *process_; }

  // ---- the result of the running rule ----

  void expect(bool holds, const std::string& otherwise);
  void doubt(const std::string& why);
  [[nodiscard]] bool stopped() const { return outcome_ != RuleOutcome::Holds; }
  // Returns the result with its reason, and begins the next rule.
  [[nodiscard]] std::pair<RuleOutcome, std::string> conclude();

  // ---- the process ----

  void start();  // unless it runs; waits until it greets
  void kill();
  void restart();
  void save_folder();  // kills it
  void start_from(SignerProcess::Copy copy);
  // Whether it was seen to remember a payment that its folder did not hold.
  bool has_journal_elsewhere = false;

  // ---- messages ----

  [[nodiscard]] Talk connect(std::uint16_t coordinator = 0);
  // A connection over which it gives nonces.
  [[nodiscard]] Talk checked(std::uint16_t coordinator = 0);
  void send(const Talk& talk, const wire::Message& message) const;
  [[nodiscard]] wire::SignerStatus ping(const Talk& talk);
  [[nodiscard]] wire::JournalStanding journal_state(const Talk& talk,
                                                    const wire::JournalCheck& kept);
  [[nodiscard]] std::vector<wire::PubNonce> batch(const Talk& talk, std::size_t count);
  [[nodiscard]] std::vector<wire::PubNonce> nonces(const Talk& talk, std::size_t count);
  // Called with each message of any connection, the moment it arrives.
  std::function<void(const wire::Message&)> heard;
  // What it handed out twice, in any rule so far; empty: nothing.
  [[nodiscard]] const std::string& repetition() const { return repetition_; }

  // ---- payments ----

  // A new one each time: another withdrawal with other coins.
  [[nodiscard]] TestPayment payment(InputShape shape);
  // A valid nonce that the examined signer never gave.
  [[nodiscard]] wire::PubNonce foreign_nonce();
  // Signed by the client, with fresh nonces. The examined signer's entry is the first.
  [[nodiscard]] wire::SignRequest request(const Talk& talk, TestPayment pays);
  [[nodiscard]] Hash32 digest_of(const wire::SignRequest& request) const;

  // `what` names the request in the reason: "a fee over its limit".
  wire::SignResponse signs(const Talk& talk, const wire::SignRequest& request,
                           const std::string& what);
  SignedPayment sign(const Talk& talk, const TestPayment& pays,
                     const std::string& what = "a payment");
  wire::SignRefusal refuses(const Talk& talk, const wire::SignRequest& request, Reasons reasons,
                            const std::string& what);
  void refuses(const Talk& talk, const TestPayment& pays, Reasons reasons, const std::string& what);
  // The second request arrives while the record of the first waits for the disk.
  void signs_only_one(const Talk& talk, const wire::SignRequest& first,
                      const wire::SignRequest& second, const std::string& what);
  // Everything that a signature of `bound` forbids, for its coins and for its withdrawal.
  void keeps_coins_of(const Talk& talk, const TestPayment& bound, std::size_t input);
  void keeps_withdrawal_of(const Talk& talk, const TestPayment& bound);

 private:
  void remember(const wire::Message& message);
  void verify(const wire::SignRequest& request, const wire::SignResponse& response);
  [[nodiscard]] std::vector<Hash32> sighashes_of(const wire::SignRequest& request) const;

  runtime::EventLoop& loop_;
  const Files& files_;
  SignerProcess* process_;
  runtime::KernelEntropy entropy_;
  RuleOutcome outcome_ = RuleOutcome::Holds;
  std::string why_, repetition_;
  std::uint64_t pings_ = 0;
  std::set<Bytes> nonce_points_;
  std::set<Hash32> answered_sessions_;
  std::set<BootId> epochs_;
  bool epoch_known_ = false;  // of the current incarnation
};

}  // namespace roulette::chaos::cluster::conform
