"""The parts of scripts/bench.py. Each module uses only those below it.

command_line  the options, and the setup and cleanup of a run
runner        starts clusters, warms them up and measures them by turns
report        writes results.md, results.json and results.svg
capacity_plot draws the curves of capacity
results       the measured figures and their ratios
workloads     the table of all workloads
capacity      the latency against the offered rate
storms        a producer beside a client that overloads a broker
links         measurements of links, beside MirrorMaker 2
copiers       a link and MirrorMaker 2 behind one interface
mirror_maker  the jars and the configs of MirrorMaker 2
delay_proxy   a TCP proxy that adds latency
read_probe    finds out when records can be read
tiering       measurements of tiered storage
stores        SeaweedFS and a directory as object stores
scenarios     measurements that restart or kill brokers
write_probe   finds out when partitions accept writes
loads         measurements on a cluster that stays up
cluster       the brokers of one system
systems       how to start Quokka and each release of Apache Kafka
servers       child processes that listen on a port, and ZooKeeper
rules         when a broker is warm, and when it has sustained a rate
machine       the kernel's counters of CPU time, memory and disk operations
"""
