# shellcheck shell=bash
# m1, m2 and m3 as separate Debian machines, which the reader reaches by ssh. README.md describes these functions.

separate_machines() {
    local n pid id=999
    ip link add lan type bridge || { echo "this kernel has no bridges"; exit 77; }
    ip address add 10.77.0.100/24 dev lan
    ip link set lan up
    cp /etc/hosts /tmp/hosts
    sed -i 's/^127\.0\.1\./10.77.0./' /etc/hosts
    # An unprivileged user namespace has no second user, and a private build directory admits none.
    setpriv --reuid $id env rollway --version &>/dev/null || id=0
    sed -i "/^rollway:/d; 1a rollway:x:$id:$id::/var/lib/rollway:/usr/sbin/nologin" /etc/passwd
    sed -i "/^rollway:/d; 1a rollway:x:$id:" /etc/group
    mkdir -p /etc/rollway
    for n in 1 2 3; do
        sed "s/.* m$n\$/127.0.1.1 m$n/" /etc/hosts >/run/m$n.hosts
        background unshare --net --mount --uts sh -c "echo \$\$ >/run/m$n.pid; exec sleep infinity"
        eventually test -s /run/m$n.pid
        pid=$(</run/m$n.pid)
        ip link add m$n type veth peer name eth0 netns "$pid"
        ip link set m$n master lan up
        ssh m$n sh -e <<<"hostname m$n
            mount --bind /run/m$n.hosts /etc/hosts
            mount -t tmpfs -o mode=755 none /var/lib
            mount -t tmpfs -o mode=755 none /etc/rollway
            ip address add 10.77.0.$n/24 dev eth0
            ip link set lo up
            ip link set eth0 up"
    done
}

shared_machines() {
    local machine
    for machine in m1 m2 m3; do
        ssh $machine 'kill -KILL $(cat /var/lib/rollway.pid)'
    done
    cp /tmp/hosts /etc/hosts
}
