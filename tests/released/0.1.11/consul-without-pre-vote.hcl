# Consul 1.7.3, which was measured, has no pre-vote.
server = true
raft_prevote_disabled = true
